package policy

import (
	"iter"
	"slices"
	"strings"
)

// TaskValidate asks an agent whether it could run a resource with its parameters. No plan
// has it: see Validations.
const TaskValidate = "validate-all"

// Validations lists, for each primitive and each node that may run it now, what its agent
// would be asked there: with parameters from templates and rules as for any operation.
//
// A node that is down, in standby or leaving may run nothing, and neither may one that a
// location forbids for the resource or for what moves with it as a group. Scores, failures,
// the places of others, and bans by the date or by an attribute that agents set do not count: they change.
func Validations(in Input) iter.Seq[Action] { return ValidationsOn(in, "") }

// ValidationsOn are the [Validations] of one node, or with "" those of all.
func ValidationsOn(in Input, node string) iter.Seq[Action] {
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
				if !more || node != "" && n.name != node || n.remote || n.excludes(r) || !n.online || n.unclean || n.shutdown || n.standby || !allowedWhole(r, n) {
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
	passing := passingBans(in.Config)
	for _, l := range m.locations {
		if !passing[l.id] {
			m.applyLocation(l.rsc, l)
		}
	}
	for _, r := range m.resources {
		for _, n := range m.nodes {
			m.applyExclusive(r, n)
		}
	}
	return m
}

// passingBans names the locations that forbid nodes by the date, or by an attribute that no node is configured with.
func passingBans(c *Config) map[string]bool {
	configured := map[string]bool{}
	for _, n := range c.Nodes {
		for _, set := range n.Attributes {
			for _, p := range set.Pairs {
				configured[p.Name] = true
			}
		}
	}
	var changes func(Condition) bool
	changes = func(k Condition) bool {
		return k.Date != nil || k.Rule != nil && slices.ContainsFunc(k.Rule.Conditions, changes) ||
			k.Attribute != nil && !strings.HasPrefix(k.Attribute.Attribute, "#") && !configured[k.Attribute.Attribute]
	}
	ids := map[string]bool{}
	for _, k := range c.Constraints {
		if l := k.Location; l != nil && len(l.Rules) > 0 && strings.HasPrefix(l.Rules[0].Score, "-") {
			ids[l.ID] = slices.ContainsFunc(l.Rules[0].Conditions, changes)
		}
	}
	return ids
}

// RuledOut returns a function that says whether the configuration keeps a resource off a node,
// whatever happens: a location forbids the node for it, or for something that it must run with.
func RuledOut(in Input) func(resource, node string) bool {
	if in.Config == nil || in.Status == nil {
		return func(string, string) bool { return false }
	}
	m := whoMayRun(in)
	return func(name, node string) bool {
		r, n := m.lookup(name), m.nodeByName(node)
		return r != nil && n != nil && ruledOut(r, n, map[*resource]bool{})
	}
}

func ruledOut(r *resource, n *node, seen map[*resource]bool) bool {
	if r == nil || seen[r] {
		return false
	}
	seen[r] = true
	if e := r.allowed.at(n); e != nil && e.score <= -infinity {
		return true
	}
	needs := []*resource{r.parent}
	if len(r.children) > 0 && (r.kind == Clone || r.kind == Group && r.colocated) {
		needs = append(needs, r.children[0])
	}
	for _, c := range r.thisWith {
		if c.score >= infinity && c.attribute == "#uname" && c.depRole == unknown {
			needs = append(needs, c.primary)
		}
	}
	return slices.ContainsFunc(needs, func(other *resource) bool { return ruledOut(other, n, seen) })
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
