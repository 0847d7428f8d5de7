package tree

import (
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/policy"
)

// Option is the plain value of a cluster option: the first one without a rule,
// highest score first as the engine reads them; "" when it is not set.
func Option(c *policy.Config, name string) string {
	best, value := -1_000_001, "" // below -INFINITY
	for _, set := range c.Options {
		if len(set.Rules) > 0 {
			continue
		}
		score, _ := strconv.Atoi(set.Score)
		for _, p := range set.Pairs {
			if p.Name == name && !p.NoValue && score >= best {
				best, value = score, p.Value
				break
			}
		}
	}
	return value
}

// Expanded is a primitive with what it takes from its template, as the policy engine
// reads it: of two that say the same, the primitive counts.
func Expanded(r *policy.Resource, c *policy.Config) *policy.Resource {
	i := slices.IndexFunc(c.Templates, func(t policy.Resource) bool { return t.ID == r.Template })
	if r.Template == "" || i < 0 {
		return r
	}
	t, own := &c.Templates[i], *r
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

func OpAttribute(op policy.Op, name string) string {
	for _, p := range op.Attributes {
		if p.Name == name {
			return p.Value
		}
	}
	return ""
}

// Agent is a primitive's agent, also where a template says it.
func Agent(r *policy.Resource, c *policy.Config) string {
	for i := range c.Templates {
		if r.Template != "" && c.Templates[i].ID == r.Template {
			r = &c.Templates[i]
			break
		}
	}
	return r.Class + ":" + r.Provider + ":" + r.Type
}

// Meta is a meta-attribute as it is written, with the resource or as a default.
func Meta(r *policy.Resource, c *policy.Config, name string) string {
	for _, set := range slices.Concat(r.Meta, c.ResourceDefaults) {
		for _, p := range set.Pairs {
			if p.Name == name && !p.NoValue {
				return p.Value
			}
		}
	}
	return ""
}

func Param(r *policy.Resource, name string) (string, bool) {
	for _, set := range r.Params {
		for _, p := range set.Pairs {
			if p.Name == name && !p.NoValue {
				return p.Value, true
			}
		}
	}
	return "", false
}
