package control

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// longestRetry bounds the pause that an executor may ask for after a failed
// attempt, whatever its clock says.
const longestRetry = time.Minute

// fence begins what the plan or an operator demands, hands it to another
// executor when the first one is gone, and tries again after a failure. What has
// begun keeps its action and its reason: the plan wants a node fenced that an
// operator has fenced, for such a node is lost, but that is not why.
func (t *turn) fence(d *Decision) {
	asked := map[string]policy.Action{}
	for _, a := range d.Ready {
		if a.Kind == policy.FenceAction && a.Task != policy.TaskOn {
			asked[a.Node] = a
		}
	}
	for target, f := range t.c.state.Fencing {
		asked[target] = policy.Action{
			Kind: policy.FenceAction, Task: f.Action, Node: target, FenceDelayMS: f.DelayMS,
			Reasons: []policy.Reason{{Text: f.Reason}},
		}
	}
	for _, target := range sortedKeys(asked) {
		t.fenceOne(d, asked[target])
	}
}

func (t *turn) fenceOne(d *Decision, a policy.Action) {
	s := t.c.state
	n := s.Nodes[a.Node]
	if n == nil || n.Phase == state.PhaseDown && s.Fencing[a.Node] == nil {
		return
	}
	attempt := 1
	if f := s.Fencing[a.Node]; f != nil {
		if t.bootedAgain(f) {
			return
		}
		if f.Running && t.atWork(f.Executor, f.Incarnation, fenceKey(f)) {
			return
		}
		pause := min(max(time.Duration(f.Retry-f.Since)*time.Millisecond, 0), longestRetry)
		if retry := t.c.since.begun(fenceKey(f), t.now).Add(pause); !f.Running && t.now.Before(retry) {
			t.wake(retry)
			return
		}
		attempt = f.Attempt + 1
	} else if failed := t.failedFencings(n, reasons(a.Reasons)); failed > 0 {
		if due := t.c.since.begun(joinKey(n), t.now).Add(fencejob.Backoff(failed)); t.now.Before(due) {
			t.wake(due)
			return
		}
		attempt = failed + 1
	}
	if t.returns(n) {
		return
	}
	executor := t.executor(d, a.Node, attempt)
	if executor == "" {
		t.note("node %s must be fenced, and no other node is here to do it", a.Node)
		return
	}
	begin := &state.FenceBegin{
		Target: a.Node, Boot: n.Boot, Action: a.Task, Reason: reasons(a.Reasons), Executor: executor,
		Attempt: attempt, DelayMS: a.FenceDelayMS, Seen: s.Index, Causes: d.causes(a.Node),
		Left: n.Phase == state.PhaseDown,
	}
	begin.Fell = t.executorLost(s.Fencing[a.Node])
	if cmd := (state.Command{FenceBegin: begin}); cmd.TooNew(t.c.format) != nil {
		begin.Causes, begin.Fell = nil, false // an older member could not read them
	}
	if t.propose(fmt.Sprintf("fence %s %d %d", a.Node, n.Boot, attempt), state.Command{FenceBegin: begin}) {
		t.note("fence %s (boot %d) by %s, attempt %d: %s", a.Node, n.Boot, executor, attempt, begin.Reason)
	}
}

// executorLost says whether who was to fence is lost, with no answer so far. If the devices are
// swapped, it has switched itself off.
func (t *turn) executorLost(f *state.Fencing) bool {
	if f == nil || !f.Running {
		return false
	}
	e := t.c.state.Nodes[f.Executor]
	return e != nil && e.Phase != state.PhaseMember
}

// failedFencings is how often in a row a member was to be shot for the same thing, and was not: a
// failed stop, for which no device could help so far. Between two attempts the node joins
// again, which ends its fencing; what is wrong with it stays. Each attempt is for another
// executor all the same, and comes later than the last one.
func (t *turn) failedFencings(n *state.Node, reason string) int {
	failed := 0
	for _, r := range slices.Backward(t.c.state.FenceLog) {
		if r.Target != n.Name {
			continue
		}
		if n.Phase != state.PhaseMember || r.OK || r.Boot != n.Boot || r.Reason != reason {
			break
		}
		failed++
	}
	return failed
}

// returns says whether a lost node is about to join again: it is heard in the very
// boot that was lost, and nobody shoots at it. Nothing of it was recovered, so
// there is no harm in a moment's patience, and it may be one of the last two that
// make a majority. What an operator wants shot can not return.
func (t *turn) returns(n *state.Node) bool {
	m := t.c.members[n.Name]
	if f := t.c.state.Fencing[n.Name]; n.Phase != state.PhaseLost || !m.Up || m.Boot != n.Boot || f != nil && (f.Running || f.Requested != "") {
		delete(t.c.since, backKey(n))
		return false
	}
	due := t.c.since.begun(backKey(n), t.now).Add(t.c.cfg.StaleLimit)
	t.wake(due)
	return t.now.Before(due)
}

// bootedAgain ends a fencing whose target this node hears in a later boot. The
// executor would see that, too, unless it is cut off from the target: then it
// would shoot the fresh boot.
func (t *turn) bootedAgain(f *state.Fencing) bool {
	m := t.c.members[f.Target]
	if m.Boot <= f.Boot || m.Lost {
		return false
	}
	receipt := fencing.RebootedReceipt(fencing.OpID(f.ID), fencing.Action(f.Action), f.Target, f.Boot, m.Boot, t.now)
	end := &state.FenceEnd{ID: f.ID, Attempt: f.Attempt, Target: f.Target, Boot: f.Boot, Receipt: &receipt}
	cmd := state.Command{FenceEnd: end}
	end.Wakes = f.Running && receipt.Action == fencing.Reboot // the shot may be on its way
	if cmd.TooNew(t.c.format) != nil {
		end.Wakes = false
	}
	if t.propose(fmt.Sprintf("rebooted %s %d", f.Target, f.Boot), cmd) {
		t.note("node %s needs no fencing any more: it runs boot %d", f.Target, m.Boot)
	}
	return true
}

// atWork says whether the daemon that was told to fence, or to switch on, is still
// the same and within its bounds. key is since when it is at it.
func (t *turn) atWork(executor string, incarnation uint64, key sinceKey) bool {
	e := t.c.state.Nodes[executor]
	if e == nil || e.Phase != state.PhaseMember || e.Incarnation != incarnation {
		return false
	}
	limit := t.c.since.begun(key, t.now).Add(t.c.cfg.FenceHangLimit)
	if t.now.Before(limit) {
		t.wake(limit)
		return true
	}
	return false
}

// executor picks who fences: nodes on which a device for the target runs come
// first, then this node, then the others; each further attempt takes the next.
func (t *turn) executor(d *Decision, target string, attempt int) string {
	s := t.c.state
	var order []string
	add := func(node string) {
		n := s.Nodes[node]
		if node != target && n != nil && n.Phase == state.PhaseMember && !slices.Contains(order, node) {
			order = append(order, node)
		}
	}
	for _, p := range d.Plan.Current {
		r := state.FindResource(s.Config.Policy, p.Resource)
		if r != nil && r.Class == "stonith" && works(p) && state.CanTarget(r, target) {
			add(p.Node)
		}
	}
	add(t.c.cfg.Self)
	for _, name := range sortedKeys(s.Nodes) {
		add(name)
	}
	if len(order) == 0 {
		return ""
	}
	return order[(attempt-1)%len(order)]
}
