package api

import (
	"net/http"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// MaintenanceRequest is what is wanted of the whole cluster.
type MaintenanceRequest struct {
	Off bool `json:"off,omitempty"` // maintenance is over
}

// postMaintenance is a setting over the configuration's text: applying a file does not end
// the maintenance in which that is done.
func (s *Server) postMaintenance(r *http.Request) (any, error) { return s.once(r, s.changeMaintenance) }

func (s *Server) changeMaintenance(r *http.Request) (any, error) {
	var req MaintenanceRequest
	if err := decode(r, &req); err != nil {
		return nil, err
	}
	on, text := !req.Off, "the cluster goes to maintenance"
	if req.Off {
		text = "the cluster leaves maintenance"
	}
	return s.change(r, state.Command{SetCluster: &state.SetCluster{Maintenance: &on}}, "", text)
}
