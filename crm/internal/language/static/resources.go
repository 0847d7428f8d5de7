package static

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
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

// ParamPos is where a parameter is written, or else the resource.
func ParamPos(r policy.Resource, name string) policy.Pos {
	for _, set := range r.Params {
		for _, p := range set.Pairs {
			if p.Name == name && p.Pos != (policy.Pos{}) {
				return p.Pos
			}
		}
	}
	return r.Pos
}

// Primitives are the primitives in a resource, itself included.
func Primitives(r policy.Resource) []policy.Resource {
	if r.Kind == policy.Primitive {
		return []policy.Resource{r}
	}
	var out []policy.Resource
	for _, c := range r.Children {
		out = append(out, Primitives(c)...)
	}
	return out
}

// Ops are the operations of a primitive with those of its template.
func Ops(c *policy.Config, r policy.Resource) []policy.Op {
	ops := r.Operations.List
	for _, t := range c.Templates {
		if t.ID == r.Template {
			ops = slices.Concat(ops, t.Operations.List)
		}
	}
	return ops
}

// defaultTimeout is what an operation gets when nobody says anything.
const defaultTimeout = 20 * time.Second

// Timeout is what a configuration allows for an operation of a resource.
func Timeout(c *policy.Config, r policy.Resource, name string) time.Duration {
	for _, op := range Ops(c, r) {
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
