package api

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// stopsInVain says what a change would stop or demote whose next start or promotion is held back, by a failed
// fencing or a disk that is mounted by hand; or it is "". to is the state after the change.
func (s *Server) stopsInVain(to *state.State, now time.Time) string {
	mayHold := func(node string) bool { return fencingFails(to, node) || len(to.Nodes[node].MountedAside()) > 0 }
	if !slices.ContainsFunc(sortedKeys(to.Nodes), mayHold) {
		return ""
	}
	before, err := s.backend.Decision(now)
	if err != nil {
		return ""
	}
	c := s.backend.Cluster()
	steps, err := control.Foresee(to, now, c.Leader, c.Quorum, c.NeededNodes()...)
	if err != nil {
		return ""
	}
	after, ended := steps[len(steps)-1], map[string]bool{} // by what would undo it
	waiting := behindFailedFencing(to, after)
	for _, a := range newActions(before, steps, to.Removed) {
		switch _, waits := waiting[a.ID]; {
		case waits:
		case a.Task == policy.TaskStop:
			ended[policy.TaskStart+" "+a.Resource] = true
		case a.Task == policy.TaskDemote:
			ended[policy.TaskPromote+" "+state.BaseName(a.Resource)] = true
		}
	}
	held := slices.Clone(after.Gated)
	for _, id := range sortedKeys(waiting) {
		held = append(held, waiting[id])
	}
	for _, b := range held {
		if name := state.BaseName(b.Resource); ended[b.Task+" "+b.Resource] || ended[b.Task+" "+name] {
			return fmt.Sprintf("%s would be interrupted, and could not %s again: %s", name, b.Task, b.Reasons[0].Text)
		}
	}
	return ""
}
