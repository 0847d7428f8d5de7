package control

import (
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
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

// quickTimeout is the failure-timeout below which a lost node without fencing counts as having let go.
const quickTimeout = time.Second

// release is a resource that has just ended where it ran: by a clean stop, or with its node.
type release struct {
	params map[string]string // with which it ran
	at     time.Time         // when this node saw it, by its own clock
	lost   string            // the node, if it is lost and will not be fenced; its history stays as it was
}

// releases are by history name.
type releases map[string]release

// observe takes note of what has ended between two states.
func (r releases) observe(now time.Time, was, is *state.State) {
	r.observeStops(now, was, is)
	for name, n := range is.Nodes {
		old := was.Nodes[name]
		switch {
		case old == nil:
		case n.Fenced && !old.Fenced && switchedOff(now, is, old):
			r.endedWith(old, release{at: now})
		case n.Fenced && !old.Fenced: // its history is forgotten, and no longer says whether a stop has ended
			clear(r)
		case n.Phase == state.PhaseLost && old.Phase == state.PhaseMember && givenUp(now, is, n):
			r.endedWith(n, release{at: now, lost: name})
		}
	}
}

// endedWith releases all that ran on a node.
func (r releases) endedWith(n *state.Node, one release) {
	for name, h := range n.History {
		if h.Last != nil {
			one.params = h.Last.Params
			r[name] = one
		}
	}
}

// switchedOff says whether a device has just cut the power of a node that worked until a moment ago. After any other
// fencing the machine may still have its addresses. After a long loss a person may have put them elsewhere.
func switchedOff(now time.Time, s *state.State, old *state.Node) bool {
	for _, f := range slices.Backward(s.FenceLog) {
		if f.Target == old.Name && f.OK {
			return f.Receipt != nil && f.Receipt.Class == fencing.Power && len(f.Doubts) == 0 &&
				recent(now, f.Ended) && (old.Phase == state.PhaseMember || recent(now, old.Since))
		}
	}
	return false
}

// givenUp says whether a node was just lost in a cluster that has chosen speed over certainty: no fencing, and a quick
// timeout. A search there would take as long as the rest of the failover. If the node is only cut off, the search would
// also find it, since it lets go only after a second: every start would fail, and the address end up nowhere.
func givenUp(now time.Time, s *state.State, n *state.Node) bool {
	timeout := time.Duration(s.Config.Cluster.FailureTimeoutMS) * time.Millisecond
	return timeout > 0 && timeout < quickTimeout && !decide.FencingEnabled(s.Config.Policy) && recent(now, n.Since)
}

// recent judges a time of the log, which may be replayed.
func recent(now time.Time, at int64) bool { return now.Sub(time.UnixMilli(at)).Abs() < letGoFor }

// observeStops takes note of the stops that the log has answered, and forgets a resource of
// which anything else has ended.
func (r releases) observeStops(now time.Time, was, is *state.State) {
	for id, op := range was.Pending {
		a := &op.Action
		if !state.Changes(a.Task) || is.Pending[id] != nil {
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

// expect takes note of a stop when it is ordered. A quick one may begin and end between two states that the controller
// sees. The histories hold the release back until the stop has ended well.
func (r releases) expect(s *state.State, a *policy.Action, now time.Time) {
	if h := s.Nodes[a.Node].History[a.HistoryID]; a.Class == "holdfast" && h != nil && h.Last != nil {
		r[a.HistoryID] = release{params: h.Last.Params, at: now}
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

// tell tells a built-in agent that it may skip the duplicate address check. The release lasts until a start has
// ended, because the log may refuse an order, as when the former holder leaves at the same moment.
//
// Invariant: an address is added without a look at the network only if the cluster knows
// where it was until now, that it is gone from there (but see [givenUp]), and that no other node has it. So the
// resource ran with these very parameters, its end is on record and was the last thing that
// happened to it, and of every other node it is known that it does not run there.
func (r releases) tell(s *state.State, a *policy.Action, now time.Time) {
	if a.Task == policy.TaskStop {
		r.expect(s, a, now)
	}
	last, ok := r[a.HistoryID]
	if a.Task != policy.TaskStart || a.Class != "holdfast" || !ok || now.Sub(last.at) >= releasedFor || !maps.Equal(last.params, a.Params) {
		return
	}
	for _, n := range s.Nodes {
		h := n.History[a.HistoryID]
		if h == nil || n.Name == last.lost && n.Phase == state.PhaseLost {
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
