package lint

import (
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// config is a configuration with the indexes that several lints need.
type config struct {
	Input
	view *static.View
	old  *config // the one in force, or nil; that one's old is itself

	primitives []*primitive                            // those that run on nodes: no fence devices, nothing in a bundle
	byID       map[string]*primitive                   //
	tops       map[string]*policy.Resource             // the outermost resources, by their names and those of their primitives
	placing    map[*policy.Resource][]*policy.Location // by the outermost resource
	mounts     []mount
	knownTies  *ties
}

// primitive is a resource as its agent gets it: with the agent and the parameters of its template.
type primitive struct {
	policy.Resource
	top    *policy.Resource
	cloned bool              // several nodes may run it at the same time
	params map[string]string // without secrets, whose values are not known here
	secret []string          // the names of the secret ones
	ruled  bool              // some depend on rules, or are references
	own    []policy.NVSet    // the parameters in its own block
}

func newConfig(in Input) *config {
	c := index(in)
	if in.InForce != nil {
		in.Config, in.Name, in.Errors = in.InForce, "", nil // the name and the errors are those of the new documents
		c.old = index(in)
		c.old.old = c.old
	}
	return c
}

func index(in Input) *config {
	c := &config{Input: in, view: static.Read(in.Config), byID: map[string]*primitive{}, tops: in.Config.Tops()}
	for i := range in.Config.Resources {
		top := &in.Config.Resources[i]
		most := c.view.Meta(top, "clone-max").Text
		for _, r := range static.Primitives(*top) {
			p := &primitive{Resource: *static.Expanded(&r, in.Config), top: top, own: r.Params, cloned: top.Kind == policy.Clone && most != "1"}
			if p.Class != static.FenceClass && top.Kind != policy.Bundle {
				p.readParams()
				c.primitives, c.byID[p.ID] = append(c.primitives, p), p
			}
		}
	}
	c.mounts, c.placing = mountsOf(c.primitives), map[*policy.Resource][]*policy.Location{}
	for _, l := range c.locations() {
		c.placing[c.tops[l.Resource]] = append(c.placing[c.tops[l.Resource]], l)
	}
	return c
}

func (p *primitive) readParams() {
	p.params = map[string]string{}
	for name, value := range static.Flat(p.Params) {
		if text, _, isRef := secretref.Parse(value); isRef {
			p.secret = append(p.secret, name)
		} else {
			p.params[name] = text
		}
	}
	p.ruled = slices.ContainsFunc(p.Params, func(s policy.NVSet) bool {
		return len(s.Rules) > 0 || s.IDRef != "" || slices.ContainsFunc(s.Pairs, func(p policy.Pair) bool { return p.IDRef != "" })
	})
}

func (p *primitive) spec() agents.Spec {
	return agents.Spec{Class: p.Class, Provider: p.Provider, Type: p.Type}
}

func (p *primitive) is(t trait.Set) bool { return t.Of(&p.Resource) }

// at is where a parameter is written in the resource's own block, or else that block.
func (p *primitive) at(param string) policy.Pos {
	return static.ParamPos(policy.Resource{Params: p.own, Pos: p.Pos}, param)
}

func (p *primitive) warn(format string, args ...any) finding.Finding {
	return warnOf(&p.Resource, format, args...)
}

// warnAt makes a warning about a parameter.
func (p *primitive) warnAt(param, format string, args ...any) finding.Finding {
	return warn(p.at(param), format, args...).About(p.ID, "")
}

func (c *config) locations() (out []*policy.Location) {
	for _, con := range c.Config.Constraints {
		if con.Location != nil {
			out = append(out, con.Location)
		}
	}
	return out
}

func (c *config) colocations() (out []*policy.Colocation) {
	for _, con := range c.Config.Constraints {
		if con.Colocation != nil {
			out = append(out, con.Colocation)
		}
	}
	return out
}

func (c *config) orders() (out []*policy.Order) {
	for _, con := range c.Config.Constraints {
		if con.Order != nil {
			out = append(out, con.Order)
		}
	}
	return out
}

// all makes one lint of several.
func all(lints ...func(*config) finding.List) func(*config) finding.List {
	return func(c *config) (out finding.List) {
		for _, find := range lints {
			out = append(out, find(c)...)
		}
		return out
	}
}
