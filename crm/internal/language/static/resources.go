package static

import (
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// AgentName is the agent of a primitive as its block names it.
func AgentName(r policy.Resource) string {
	if r.Class == "holdfast" || r.Class == FenceClass {
		return r.Type
	}
	return agents.Spec{Class: r.Class, Provider: r.Provider, Type: r.Type}.String()
}

// FenceClass is the class of fence devices among resources.
const FenceClass = "stonith"

// ParamPos is where the first of some parameters that a resource has is written, or else the resource.
func ParamPos(r policy.Resource, names ...string) policy.Pos {
	for _, name := range names {
		for _, p := range Written(r.Params, name) {
			if p.Pos != (policy.Pos{}) {
				return p.Pos
			}
		}
	}
	return r.Pos
}

// All yields the resources of some lists at every depth, each before its members.
func All(lists ...[]policy.Resource) iter.Seq[*policy.Resource] {
	return func(yield func(*policy.Resource) bool) {
		for _, list := range lists {
			for i := range list {
				if !walk(&list[i], yield) {
					return
				}
			}
		}
	}
}

// Parts yields a resource and its members at every depth. r may be nil.
func Parts(r *policy.Resource) iter.Seq[*policy.Resource] {
	return func(yield func(*policy.Resource) bool) {
		if r != nil {
			walk(r, yield)
		}
	}
}

func walk(r *policy.Resource, yield func(*policy.Resource) bool) bool {
	if !yield(r) {
		return false
	}
	for i := range r.Children {
		if !walk(&r.Children[i], yield) {
			return false
		}
	}
	return true
}

// Find returns the resource with a name at any depth, or nil. It needs no index, and suits a single question.
func Find(list []policy.Resource, name string) *policy.Resource {
	for i := range list {
		if list[i].ID == name {
			return &list[i]
		}
		if r := Find(list[i].Children, name); r != nil {
			return r
		}
	}
	return nil
}

// Primitives are the primitives in a resource, itself included.
func Primitives(r policy.Resource) []policy.Resource {
	if r.Kind == policy.Primitive {
		return []policy.Resource{r}
	}
	return lists.FlatMap(r.Children, Primitives)
}

// noTemplate is the empty template of a resource that names none. It is never modified.
var noTemplate policy.Resource

func templateOf(c *policy.Config, r *policy.Resource) *policy.Resource {
	if r.Template != "" {
		if t := Find(c.Templates, r.Template); t != nil {
			return t
		}
	}
	return &noTemplate
}

// Expanded returns a primitive merged with its template as the policy engine merges them, or r itself if it has
// no template. Package state calls it while applying log entries, so the result must not change between releases.
func Expanded(r *policy.Resource, c *policy.Config) *policy.Resource {
	t := templateOf(c, r)
	if t == &noTemplate {
		return r
	}
	own := *r
	own.Class, own.Provider, own.Type, own.Template = t.Class, t.Provider, t.Type, ""
	own.Params, own.Meta = slices.Concat(t.Params, r.Params), slices.Concat(t.Meta, r.Meta)
	own.Utilization = slices.Concat(t.Utilization, r.Utilization)
	list := slices.Clone(r.Operations.List)
	for _, op := range t.Operations.List {
		if !slices.ContainsFunc(list, func(o policy.Op) bool { return o.Name == op.Name && o.Role() == op.Role() && o.Check() == "" }) {
			list = append(list, op)
		}
	}
	own.Operations = policy.Operations{List: list}
	return &own
}

// Agent returns the agent of a primitive or of its template.
func Agent(r *policy.Resource, c *policy.Config) agents.Spec {
	if t := templateOf(c, r); t != &noTemplate {
		r = t
	}
	return agents.Spec{Class: r.Class, Provider: r.Provider, Type: r.Type}
}

// defaultTimeout is what an operation gets when nobody says anything.
const defaultTimeout = 20 * time.Second

// Timeout is what a configuration allows for an operation of a resource.
func Timeout(c *policy.Config, r policy.Resource, name string) time.Duration {
	for _, op := range Expanded(&r, c).Operations.List {
		for _, a := range op.Attributes {
			if op.Name == name && a.Name == "timeout" {
				if v, err := Duration(a.Value); err == nil {
					return v
				}
			}
		}
	}
	if v, ok := Value(c.OpDefaults, "timeout"); ok {
		if t, err := Duration(v); err == nil {
			return t
		}
	}
	return defaultTimeout
}

// IsRemote reports whether a resource is the connection to a remote node. No machine has an
// agent for it, since it is built into Pacemaker.
func IsRemote(r policy.Resource) bool {
	return r.Class == "ocf" && r.Provider == "pacemaker" && r.Type == "remote"
}

// Addresses lists the floating addresses among the members of a group, with the index of the member that has each.
func Addresses(members []policy.Resource) (ips []string, index map[string]int) {
	index = map[string]int{}
	for i := range members {
		if ip, ok := Value(members[i].Params, "ip"); ok && trait.Address.Of(&members[i]) {
			ip, _, _ = strings.Cut(ip, "/")
			ips, index[ip] = append(ips, ip), i
		}
	}
	return ips, index
}
