package config

import (
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// fullResource is a primitive as its agent gets it: with what it takes from its template.
type fullResource struct {
	id, top string // the primitive, and the outermost resource that it is a part of
	spec    agents.Spec
	params  map[string]string // as text; without secrets, whose values nobody here knows
	partly  bool              // some parameters are secret, or depend on rules
	secret  []string          // the names of the secret ones
	ruled   bool              // some depend on rules, or are references
	cloned  bool              // several nodes may run it at the same time
	written policy.Resource
}

// fullResources lists the primitives that run on nodes. Fence devices do not, and what is inside
// of a bundle has a world of its own.
func fullResources(c *policy.Config) []fullResource {
	templates := map[string]policy.Resource{}
	for _, t := range c.Templates {
		templates[t.ID] = t
	}
	var out []fullResource
	for _, top := range c.Resources {
		if top.Kind == policy.Bundle {
			continue
		}
		most, _ := static.Value(top.Meta, "clone-max")
		for _, r := range static.Primitives(top) {
			w := fullResource{id: r.ID, top: top.ID, written: r, cloned: top.Kind == policy.Clone && most != "1"}
			if t, ok := templates[r.Template]; ok {
				r.Class, r.Provider, r.Type = t.Class, t.Provider, t.Type
				r.Params = slices.Concat(t.Params, r.Params)
			}
			if r.Class == static.FenceClass {
				continue
			}
			w.spec = agents.Spec{Class: r.Class, Provider: r.Provider, Type: r.Type}
			w.read(r.Params)
			out = append(out, w)
		}
	}
	return out
}

func (w *fullResource) read(sets []policy.NVSet) {
	w.params = map[string]string{}
	for name, value := range static.Flat(sets) {
		text, _, isRef := secretref.Parse(value)
		if isRef {
			w.secret = append(w.secret, name)
			continue
		}
		w.params[name] = text
	}
	w.ruled = slices.ContainsFunc(sets, func(s policy.NVSet) bool {
		return len(s.Rules) > 0 || s.IDRef != "" || slices.ContainsFunc(s.Pairs, func(p policy.Pair) bool { return p.IDRef != "" })
	})
	w.partly = w.ruled || len(w.secret) > 0
}

// at is where a parameter is written, or else the resource.
func (w *fullResource) at(name string) policy.Pos { return static.ParamPos(w.written, name) }
