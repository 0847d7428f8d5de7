package policy

import (
	"iter"
	"slices"
)

// TaskValidate asks an agent whether it could run a resource with its parameters. No plan
// has it: see Validations.
const TaskValidate = "validate-all"

// Validations lists, for each primitive and each node that may run it now, what its agent
// would be asked there: with parameters from templates and rules as for any operation.
//
// A node that is down, in standby or leaving may run nothing, and neither may one that a
// location forbids for the resource or for what moves with it as a group. Scores, failures
// and the places of others do not count: they change.
func Validations(in Input) iter.Seq[Action] {
	return func(yield func(Action) bool) {
		if in.Config == nil || in.Status == nil {
			return
		}
		m := whoMayRun(in)
		more := true
		m.eachPrimitive(func(r *resource) {
			if r.removed || r.instance > 0 {
				return // the instances of a clone are asked the same
			}
			for _, n := range m.nodes {
				if !more || n.remote || !n.online || n.unclean || n.shutdown || n.standby || !allowedWhole(r, n) {
					continue
				}
				x := Action{Kind: ResourceAction, Task: TaskValidate, Resource: r.id, Node: n.name}
				m.describeOperation(m.newAction(r, opKey{TaskValidate, 0}, TaskValidate, n, actRunnable), &x)
				more = yield(x)
			}
		})
	}
}

// whoMayRun is a model that knows which nodes the configuration allows.
func whoMayRun(in Input) *model {
	in.Status = withoutHistory(in.Status)
	m := newModel(in)
	m.readOptions()
	m.readNodes()
	m.readResources()
	m.readStatus()
	m.readConstraints()
	for _, l := range m.locations {
		m.applyLocation(l.rsc, l)
	}
	for _, r := range m.resources {
		for _, n := range m.nodes {
			m.applyExclusive(r, n)
		}
	}
	return m
}

// allowedWhole says whether a node may run a primitive and, in a group, all other members.
func allowedWhole(r *resource, n *node) bool {
	members := []*resource{r}
	if g := r.parent; g != nil && g.kind == Group && g.colocated {
		members = g.children
	}
	for _, member := range members {
		if e := member.allowed.at(n); e == nil || e.score <= -infinity {
			return false
		}
	}
	return true
}

// withoutHistory is the status as if nothing had ever run: an agent that once found that it
// could not run somewhere must not be the reason for never asking again.
func withoutHistory(st *Status) *Status {
	next := *st
	next.Nodes = slices.Clone(st.Nodes)
	for i := range next.Nodes {
		next.Nodes[i].History = nil
	}
	return &next
}
