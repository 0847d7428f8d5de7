package fleetops

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roller"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/rollview"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// Rollout reports the progress of rollouts and rolling restarts.
func Rollout(r *ops.Request) (*apitypes.Rollout, error) {
	st, w := r.Backend.State(), r.World()
	out := &apitypes.Rollout{Latest: rollview.OfServices(st, w.Now), Failures: st.RolloutFailures()}
	if st.ServiceRoll.Open() {
		if !w.Cluster.Quorum {
			out.Latest.Why = "this node has no quorum"
		}
		return out, nil
	}
	w.Cluster.Quorum = true // an election only delays the rollout
	out.Due = roller.NextRollout(st, w) != nil || slices.ContainsFunc(w.Cluster.Members, func(m apitypes.Member) bool { return m.State == "up" && st.FilesBehind(m.Name) })
	return out, nil
}

// repairLimit is how long a repair waits for the rollout that it triggers.
const repairLimit = time.Minute

// awaitRepair retries a file's failed rollout, and waits while a rollout is due or in progress.
func awaitRepair(r *ops.Request, path string) error {
	if st := r.Backend.State(); slices.ContainsFunc(st.Deliveries.Files, func(f state.File) bool { return f.Path == path && f.Rejected != "" }) {
		if _, err := r.Record("", "retrying the rollout of "+path, state.Command{SteerRoll: &state.SteerRoll{Roll: st.ServiceRoll.ID, File: path}}); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(r.Ctx, repairLimit)
	defer cancel()
	for err := r.CatchUp(ctx); err == nil; err = ctx.Err() {
		changed := r.Backend.Changed()
		if now, _ := Rollout(r); !now.Due && (now.Latest == nil || now.Latest.State != apitypes.RollRunning) {
			break
		}
		_ = notify.Wait(ctx, changed) // the loop ends with ctx
	}
	return nil
}
