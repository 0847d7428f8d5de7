package control

import (
	"strconv"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// room is how many more operations may begin on each node.
type room struct {
	limit int // of operations
	small int // of those that need no process of their own; 0: they count as all others
	taken map[string]int
}

// room counts what is in flight.
func (t *turn) room() *room {
	r := &room{limit: t.c.cfg.NodeLimit, small: t.c.cfg.SmallLimit, taken: map[string]int{}}
	if v, err := strconv.Atoi(state.Option(t.c.state.Config.Policy, "node-action-limit")); err == nil && v > 0 {
		r.limit, r.small = v, 0 // an explicit limit covers all operations
	}
	for _, op := range t.c.state.Pending {
		r.take(op.Node, op.Class, op.Type) // the log keeps no agent in the action
	}
	return r
}

func (r *room) kind(node, class, typ string) (key string, limit int) {
	if r.small > 0 && trait.Light.Has(class, typ) {
		return node + " small", r.small
	}
	return node, r.limit
}

func (r *room) has(a policy.Action) bool {
	key, limit := r.kind(a.Node, a.Class, a.Type)
	return r.taken[key] < limit
}

func (r *room) take(node, class, typ string) {
	key, _ := r.kind(node, class, typ)
	r.taken[key]++
}
