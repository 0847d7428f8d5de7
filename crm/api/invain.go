package api

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// stopsInVain says what a change would stop or demote whose next start or promotion is held back: by a failed
// fencing, a disk that is mounted by hand, or the lack of a fence device, or because it is left alone. Otherwise it is "".
// to is the state after the change.
func (s *Server) stopsInVain(to *state.State, now time.Time) string {
	if why := s.besideUnmanaged(to, now); why != "" {
		return why
	}
	before, err := s.backend.Decision(now)
	if err != nil {
		return ""
	}
	from, nodes := s.backend.State(), mapkeys.Sorted(to.Nodes)
	mayHold := func(node string) bool { return lookup.FencingFails(to, node) || len(to.Nodes[node].MountedAside()) > 0 }
	if !slices.ContainsFunc(nodes, mayHold) && len(to.Removed) == 0 && len(before.Exposed(nodes)) == 0 {
		return ""
	}
	c := s.backend.Cluster()
	steps, err := control.Foresee(to, now, c.Leader, c.Quorum, c.NeededNodes()...)
	if err != nil {
		return ""
	}
	after, ended := steps[len(steps)-1], map[string]bool{} // by what would undo it
	waiting := lookup.BehindFailedFencing(to, after)
	removed := map[string]string{} // what stops for good, by its agent
	for _, a := range newActions(before, steps, to.Removed) {
		switch _, waits := waiting[a.ID]; {
		case waits:
		case a.Task == policy.TaskStop:
			ended[policy.TaskStart+" "+a.Resource] = true
			if name := state.BaseName(a.Resource); len(after.Gated) > 0 && state.FindResource(to.Config.Policy, name) == nil {
				removed[agentOf(state.FindResource(from.Config.Policy, name))] = name
			}
		case a.Task == policy.TaskDemote:
			ended[policy.TaskPromote+" "+state.BaseName(a.Resource)] = true
		}
	}
	held := slices.Clone(after.Gated)
	for _, id := range mapkeys.Sorted(waiting) {
		held = append(held, waiting[id])
	}
	for _, b := range held {
		if name := state.BaseName(b.Resource); ended[b.Task+" "+b.Resource] || ended[b.Task+" "+name] {
			return fmt.Sprintf("%s would be interrupted, and could not %s again: %s", name, b.Task, b.Reasons[0].Text)
		}
	}
	for _, b := range after.Gated { // a new resource with the agent of a removed one counts as renamed
		name := state.BaseName(b.Resource)
		if old := removed[agentOf(state.FindResource(to.Config.Policy, name))]; old != "" && state.FindResource(from.Config.Policy, name) == nil {
			return fmt.Sprintf("%s would stop, and %s could not start: %s", old, name, b.Reasons[0].Text)
		}
	}
	return ""
}

func agentOf(r *policy.Resource) string {
	if r == nil {
		return ""
	}
	return r.Class + ":" + r.Provider + ":" + r.Type
}
