package advice

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// imagined is a cluster in which somebody follows advice. It shares with the real
// one what stays as it is, and copies what it changes.
type imagined struct{ policy.Input }

// CarryOut returns the input as it would be after the changes.
func CarryOut(in policy.Input, changes ...Change) policy.Input {
	config, status := *in.Config, *in.Status
	config.Nodes, config.Options, config.Constraints = slices.Clone(config.Nodes), slices.Clone(config.Options), slices.Clone(config.Constraints)
	status.Nodes, status.Tickets = slices.Clone(status.Nodes), slices.Clone(status.Tickets)
	w := &imagined{policy.Input{Now: in.Now, Config: &config, Status: &status}}
	for _, c := range changes {
		if c.do != nil {
			c.do(w)
		}
	}
	return w.Input
}

// strongest is a set of one pair that comes before all others.
func strongest(name, value string) policy.NVSet {
	return policy.NVSet{ID: "imagined-" + name, Score: "INFINITY", Pairs: []policy.Pair{{Name: name, Value: value}}}
}

func first(set policy.NVSet, others []policy.NVSet) []policy.NVSet {
	return append([]policy.NVSet{set}, others...)
}

// setOption changes an option in every set: which one is the strongest does not
// depend on the score alone.
func (w *imagined) setOption(name, value string) {
	w.Config.Options = append(static.Without(w.Config.Options, name), strongest(name, value))
}

// setNode sets an attribute of a node, for good and until it reboots. The old value goes, since an operator's
// setting is stronger than any score.
func (w *imagined) setNode(name, attribute, value string) {
	if n := w.node(name); n != nil {
		n.Attributes = first(strongest(attribute, value), static.Without(n.Attributes, attribute))
	}
	if s := w.state(name); s != nil && len(s.Attributes) > 0 {
		s.Attributes = first(strongest(attribute, value), static.Without(s.Attributes, attribute))
	}
}

func (w *imagined) node(name string) *policy.Node {
	i := slices.IndexFunc(w.Config.Nodes, func(n policy.Node) bool { return n.Name == name })
	if i < 0 {
		return nil
	}
	return &w.Config.Nodes[i]
}

func (w *imagined) state(name string) *policy.NodeState {
	id := name
	if n := w.node(name); n != nil {
		id = n.ID
	}
	i := slices.IndexFunc(w.Status.Nodes, func(s policy.NodeState) bool { return s.ID == id || s.Name == name })
	if i < 0 {
		return nil
	}
	return &w.Status.Nodes[i]
}

// nodeJoins lets a node come back from a fresh boot.
func (w *imagined) nodeJoins(name string) {
	s := w.state(name)
	if s == nil {
		w.Status.Nodes = append(w.Status.Nodes, policy.NodeState{Name: name})
		s = &w.Status.Nodes[len(w.Status.Nodes)-1]
	}
	if s.ID == "" {
		s.ID = name
		if n := w.node(name); n != nil {
			s.ID = n.ID
		}
	}
	s.History = nil
	s.Attributes = static.WithoutFunc(s.Attributes, func(name string) bool { // what its resources measure will be there again
		return slices.Contains([]string{"shutdown", "terminate", "standby"}, name) || strings.HasPrefix(name, "fail") || strings.HasPrefix(name, "last-failure")
	})
	s.InCCM, s.Online, s.Join, s.Expected = new("true"), new("online"), new("member"), new("member")
}

func (w *imagined) move(resource, node string) {
	w.locate(policy.Location{ID: "move-" + resource, Resource: resource, Node: node, Score: "INFINITY"})
}

func (w *imagined) ban(resource, node string) {
	w.locate(policy.Location{ID: "ban-" + resource, Resource: resource, Node: node, Score: "-INFINITY"})
}

func (w *imagined) allow(resource, node, discovery string) {
	w.locate(policy.Location{ID: "allow-" + resource, Resource: resource, Node: node, Score: "0", Discovery: discovery})
}

func (w *imagined) locate(l policy.Location) {
	w.Config.Constraints = append(w.Config.Constraints, policy.Constraint{Location: &l})
}

func (w *imagined) remove(id string) {
	w.Config.Constraints = slices.DeleteFunc(w.Config.Constraints, func(c policy.Constraint) bool {
		return c.Location != nil && c.Location.ID == id || c.Colocation != nil && c.Colocation.ID == id
	})
}

// heal removes what a node says about its health.
func (w *imagined) heal(node string) {
	health := func(name string) bool { return strings.HasPrefix(name, "#health") }
	if s := w.state(node); s != nil {
		s.Attributes = static.WithoutFunc(s.Attributes, health)
	}
	if n := w.node(node); n != nil {
		n.Attributes = static.WithoutFunc(n.Attributes, health)
	}
}

// letIn lets a node have access to what fencing takes away.
func (w *imagined) letIn(node string) {
	if s := w.state(node); s != nil {
		s.Attributes = static.Without(s.Attributes, policy.AttrUnfencingFailed)
	}
}

// setMeta sets a meta-attribute of a resource and of what is inside of it.
func (w *imagined) setMeta(resource, name, value string) {
	var visit func(list []policy.Resource, inside bool) []policy.Resource
	visit = func(list []policy.Resource, inside bool) []policy.Resource {
		list = slices.Clone(list)
		for i := range list {
			r := &list[i]
			in := inside || r.ID == resource
			if in {
				r.Meta = first(strongest(name, value), r.Meta)
			}
			if len(r.Children) > 0 {
				r.Children = visit(r.Children, in)
			}
		}
		return list
	}
	w.Config.Resources = visit(w.Config.Resources, false)
}

// cleanup forgets what the nodes know of a resource's failures.
func (w *imagined) cleanup(resource string) {
	for i := range w.Status.Nodes {
		s := &w.Status.Nodes[i]
		s.History = slices.DeleteFunc(slices.Clone(s.History), func(h policy.ResourceHistory) bool { return base(h.ID) == resource })
		s.Attributes = static.WithoutFunc(s.Attributes, func(name string) bool {
			what, rest, _ := strings.Cut(name, "-"+resource)
			return (what == "fail-count" || what == "last-failure") && (rest == "" || rest[0] == '#' || rest[0] == ':')
		})
	}
}

// enlarge gives a node more of everything that some resource needs.
func (w *imagined) enlarge(node string) {
	set := policy.NVSet{ID: "imagined-capacity", Score: "INFINITY"}
	for r := range static.All(w.Config.Resources, w.Config.Templates) {
		for _, p := range static.Written(r.Utilization) {
			set.Pairs = append(set.Pairs, policy.Pair{Name: p.Name, Value: "100000"})
		}
	}
	if n := w.node(node); n != nil {
		n.Utilization = first(set, n.Utilization)
	}
}

func (w *imagined) grant(ticket string) {
	w.Status.Tickets = slices.DeleteFunc(w.Status.Tickets, func(t policy.TicketState) bool { return t.ID == ticket })
	w.Status.Tickets = append(w.Status.Tickets, policy.TicketState{ID: ticket, Granted: true, LastGranted: w.Now.Unix()})
}
