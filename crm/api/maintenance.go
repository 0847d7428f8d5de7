package api

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// postMaintenance is a setting over the configuration's text: applying a file does not end
// the maintenance in which that is done.
func (s *Server) postMaintenance(r *http.Request) (any, error) { return s.once(r, s.changeMaintenance) }

func (s *Server) changeMaintenance(r *http.Request) (any, error) {
	var req apitypes.MaintenanceRequest
	if err := decode(r, &req); err != nil {
		return nil, err
	}
	on, text := !req.Off, "the cluster goes to maintenance"
	if req.Off {
		text = "the cluster leaves maintenance"
	}
	return s.change(r, state.Command{SetCluster: &state.SetCluster{Maintenance: &on}}, "", text)
}

// unstartableLater says what a command would stop in vain once the maintenances that hold it back have ended, or "".
func (s *Server) unstartableLater(ctx context.Context, f *forecast) string {
	to := withoutMaintenance(f.to, f.now)
	if to == f.to {
		return ""
	}
	from := withoutMaintenance(f.from, f.now)
	before, err := s.decide(from, f.now)
	if err != nil {
		return ""
	}
	after, err := s.decide(to, f.now)
	if err != nil {
		return ""
	}
	why, _ := s.unstartable(ctx, to, before.Plan.Placement, after.Plan.Placement, nil, f.now)
	later := &forecast{now: f.now, from: from, to: to, before: before, after: after, moves: lookup.Movements(before.Plan.Placement, after.Plan.Placement)}
	if why = cmp.Or(why, later.leavesNoPrimary(), strings.Join(failedTests(to, later.moves), "; ")); why == "" {
		return ""
	}
	return "after the maintenance " + why
}

// withoutMaintenance is a state without the settings that leave the cluster, nodes and resources alone. It is st if there are none.
func withoutMaintenance(st *state.State, now time.Time) *state.State {
	var ends []state.Command
	no, asConfigured := false, ""
	if st.Settings.Cluster.Maintenance {
		ends = append(ends, state.Command{SetCluster: &state.SetCluster{Maintenance: &no}})
	}
	for name, set := range st.Settings.Nodes {
		if set.Maintenance {
			ends = append(ends, state.Command{SetNode: &state.SetNode{Node: name, Maintenance: &no}})
		}
	}
	for name, set := range st.Settings.Resources {
		if set.Maintenance != "" || set.Managed != "" {
			ends = append(ends, state.Command{SetResource: &state.SetResource{Resource: name, Maintenance: &asConfigured, Managed: &asConfigured}})
		}
	}
	for _, end := range ends {
		st = lookup.Supposing(st, end, now)
	}
	return st
}
