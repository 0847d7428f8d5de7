package control

import (
	"maps"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// letGoFor is how long a clean stop on another node counts as recent. The nodes' clocks may
// differ by a second or two.
const letGoFor = 10 * time.Second

// tellLetGo tells a built-in agent that another node has just stopped the resource. The vip
// agent, for example, can then shorten its duplicate address check.
func tellLetGo(s *state.State, a *policy.Action, now time.Time) {
	if a.Task != policy.TaskStart || a.Class != "holdfast" {
		return
	}
	for name, n := range s.Nodes {
		h := n.History[a.HistoryID]
		if name == a.Node || h == nil {
			continue
		}
		last, _ := h.LastRecord(a.HistoryID)
		if last.Operation == policy.TaskStop && last.RC == 0 && last.Status == policy.OpDone && now.Sub(time.Unix(last.LastChange, 0)).Abs() < letGoFor {
			a.Meta = maps.Clone(a.Meta)
			if a.Meta == nil {
				a.Meta = map[string]string{}
			}
			a.Meta[state.LetGo] = "true"
			return
		}
	}
}

// releasedFor is how long after a logged stop the controller assumes that no other host has
// taken the address.
const releasedFor = time.Second

// release is a resource that was stopped cleanly where it ran.
type release struct {
	params map[string]string // with which it ran
	at     time.Time         // when this node saw it, by its own clock
}

// releases are by history name.
type releases map[string]release

// observe takes note of the stops that the log has answered, and forgets a resource of
// which anything else has ended.
func (r releases) observe(now time.Time, was, is *state.State) {
	for id, op := range was.Pending {
		a := &op.Action
		if is.Pending[id] != nil || !state.Changes(a.Task) {
			continue
		}
		delete(r, a.HistoryID)
		before, after := historyOf(was, op), historyOf(is, op)
		if a.Task != policy.TaskStop || before == nil || before.Last == nil || after == nil {
			continue
		}
		if last, ok := after.LastRecord(a.HistoryID); ok && last.TransitionID == int64(op.Index) && stoppedWell(last) {
			r[a.HistoryID] = release{params: before.Last.Params, at: now}
		}
	}
}

// historyOf is what a state knows of an operation's resource on its node, or nil.
func historyOf(s *state.State, op *state.Operation) *state.ResourceHistory {
	if n := s.Nodes[op.Node]; n != nil {
		return n.History[op.Action.HistoryID]
	}
	return nil
}

func stoppedWell(r policy.OpRecord) bool {
	return r.Operation == policy.TaskStop && r.Status == policy.OpDone && r.RC == 0 && !r.NeverRan
}

// tell tells a built-in agent that it may skip the duplicate address check, at most once
// per stop.
//
// Invariant: an address is added without a look at the network only if the cluster knows
// where it was until now, that it is gone from there, and that no other node has it. So the
// resource ran with these very parameters, its stop is on record and was the last thing that
// happened to it, and of every other node it is known that it does not run there.
func (r releases) tell(s *state.State, a *policy.Action, now time.Time) {
	last, ok := r[a.HistoryID]
	if a.Task != policy.TaskStart || a.Class != "holdfast" || !ok {
		return
	}
	delete(r, a.HistoryID)
	if now.Sub(last.at) >= releasedFor || !maps.Equal(last.params, a.Params) {
		return
	}
	for _, n := range s.Nodes {
		h := n.History[a.HistoryID]
		if h == nil {
			continue
		}
		rec, _ := h.LastRecord(a.HistoryID)
		absent := rec.Operation == policy.TaskMonitor && rec.Status == policy.OpDone && rec.RC == 7
		if !absent && !stoppedWell(rec) {
			return
		}
	}
	a.Meta = maps.Clone(a.Meta)
	if a.Meta == nil {
		a.Meta = map[string]string{}
	}
	a.Meta[state.Released] = "true"
}
