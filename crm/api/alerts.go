package api

import (
	"net/http"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func (s *Server) postAlertTest(r *http.Request) (any, error) {
	var req apitypes.AlertTestRequest
	if err := decode(r, &req); err != nil {
		return nil, err
	}
	tests := s.backend.TestAlerts(r.Context(), req.Alert)
	if len(tests) > 0 {
		return tests, nil
	}
	if req.Alert != "" {
		return nil, apitypes.Errorf(apitypes.NoSuch, "there is no alert %s that is enabled", req.Alert)
	}
	return nil, apitypes.Errorf(apitypes.NoSuch, "no alert is configured: write an alert block, for example alert \"mail\" \"ops\" { … }")
}

// Alerts are those of the configuration in force. They take no part in
// decisions, so they are read from its text when somebody wants to send them.
func Alerts(st *state.State) []config.Alert {
	dec, _ := config.Decode(apitypes.SetOf(st.Config.Documents), config.Options{NoLints: true})
	return dec.Alerts
}
