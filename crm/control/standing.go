package control

import (
	"maps"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// A decision covers all resources, and a node has room for few operations at a time. With a decision for
// each batch, the cost of a large change would grow with the square of its size. So a decision that has
// more to begin than there is room for stands for a while, and the next batches are taken from it.
//
// Invariants:
//
//   - Only what lacked nothing but room is begun later. With more room it would have been in the first
//     batch, and a slow executor could have carried it out just as late.
//   - A decision stands only while the log brings nothing but its own orders and the results that it has
//     foreseen, and the members stay as they are. That is checked up to the index which a batch carries as
//     Seen, and Begin refuses what has changed after it.
//   - A failure, a lost node or an operator's change is therefore decided on at once. What follows a foreseen
//     result waits for the next decision, for a time in proportion to what that one costs.

// standing is a decision from which further batches are taken.
type standing struct {
	orders  *orders
	backlog map[string][]*policy.Action // by the kind of room that they wait for
	chains  map[string]bool             // see chainsIn

	seen    *state.State // up to here, all was as foreseen
	counted int          // so many of the controller's ordered operations were begun by then
	members map[string]Presence
	format  uint64

	life  time.Duration
	since time.Time // of the first turn after the decision: the time that it took does not count
	due   time.Time // when the decision itself asked for another turn, or zero
}

// hurried divides the life of a decision once the next step of a move, a restart or a recovery may be due.
const hurried = 10

// stand keeps a turn's decision for the actions that have found no room.
func (t *turn) stand(o *orders, later []*policy.Action, room *room) {
	c := t.c
	if len(later) == 0 || c.cfg.StandsFor == 0 {
		return
	}
	c.standing = &standing{
		orders: o, backlog: map[string][]*policy.Action{}, chains: c.chainsIn(o.plan),
		seen: c.state, counted: len(c.ordered), members: c.members, format: c.format,
		life: c.cfg.StandsFor * time.Duration(len(o.plan.Placement)),
	}
	for _, a := range later {
		key, _ := room.kind(a.Node, a.Class, a.Type)
		c.standing.backlog[key] = append(c.standing.backlog[key], a)
	}
}

// chainsIn returns the sets for which a plan has more to do than probes, one start and monitors.
func (c *Controller) chainsIn(plan *policy.Plan) map[string]bool {
	starts, chains := map[string]bool{}, map[string]bool{}
	for i := range plan.Actions {
		a := &plan.Actions[i]
		if a.Kind != policy.ResourceAction || a.Task == policy.TaskMonitor {
			continue
		}
		if set := c.setOf(*a); a.Task == policy.TaskStart && !starts[set] {
			starts[set] = true
		} else {
			chains[set] = true
		}
	}
	return chains
}

// stands reports whether the last decision may serve this turn too.
func (c *Controller) stands(now time.Time) bool {
	st, is := c.standing, c.state
	if st == nil || st.format != c.format || !maps.Equal(st.members, c.members) || !is.OnlyOperatedSince(st.seen) {
		return false
	}
	begun := c.ordered[st.counted:]
	own := make(map[string]bool, len(begun))
	for _, op := range begun {
		own[op.ID] = true
	}
	for id := range is.Pending {
		if !own[id] && st.seen.Pending[id] == nil {
			return false
		}
	}
	over := endedSince(st.seen, is, begun)
	if len(c.surprises(&progress{state: st.seen, follows: c.progress.follows}, over)) > 0 {
		return false
	}
	st.seen, st.counted = is, len(c.ordered)
	for _, e := range over {
		if c.holdsUp(e.op) {
			st.life = min(st.life, c.cfg.StandsFor*time.Duration(len(st.orders.plan.Placement))/hurried)
		}
	}
	if st.since.IsZero() {
		st.since = now
	}
	busy := len(st.backlog)+len(is.Pending) > 0 || c.ordering != nil
	return busy && now.Before(st.since.Add(st.life)) && (st.due.IsZero() || now.Before(st.due))
}

// holdsUp reports whether more may have waited for an operation than the first start of its resource, or a monitor.
func (c *Controller) holdsUp(op *state.Operation) bool {
	_, lost := c.losses[primitiveTask{policy.TaskStart, state.BaseName(op.Action.Resource)}]
	return lost && decide.IsProbe(op.Action) || op.Class == "stonith" || c.standing.chains[c.setOf(op.Action)]
}

// orderBacklog begins as much of the standing decision as there is room for.
func (t *turn) orderBacklog() {
	st := t.c.standing
	t.wake(st.since.Add(st.life))
	t.wake(st.due)
	if t.c.ordering != nil {
		return
	}
	var batch []*policy.Action
	room, left := t.room(), map[string][]*policy.Action{}
	for _, key := range mapkeys.Sorted(st.backlog) {
		queue := st.backlog[key]
		for ; len(queue) > 0 && room.has(*queue[0]); queue = queue[1:] {
			room.take(queue[0].Node, queue[0].Class, queue[0].Type)
			batch = append(batch, queue[0])
		}
		if len(queue) > 0 {
			left[key] = queue
		}
	}
	if t.beginAll(st.orders, batch) {
		st.backlog = left
	}
}
