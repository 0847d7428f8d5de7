package dbops

import (
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// Lags answers another member about the replicas of a primary that runs here. Any other resource has none.
func Lags(r *ops.Request, name string) (apitypes.Lags, error) {
	if st := r.Backend.State(); state.FindResource(st.Config.Policy, name) == nil {
		return nil, backend.NoResource(st, name)
	}
	if lags := backend.LagsOf(r.Backend, name, r.Backend.Self()); lags != nil {
		return lags, nil
	}
	return apitypes.Lags{}, nil
}
