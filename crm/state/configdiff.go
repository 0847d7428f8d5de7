package state

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Part fills in what a configuration change removes, and what must stay in force until the
// removed resources have stopped. The proposer calls it with the state on which the change
// is based.
func (c *SetConfig) Part(from *State) {
	c.Ends, c.Remains, c.Again, c.Unproven = ended(from, c.Policy), nil, timeoutCorrected(from, c.Policy), unproven(from, c.Policy)
	c.Untried, c.Renamed = from.creditRuns(untried(from.Config.Policy, c.Policy)), renamedWhileHeld(from, c.Policy, c.Ends)
	c.RenamedAttributes = renamedPrimaries(from, c.Policy, c.Ends)
	for _, r := range removals(from.InForce(), c.Policy) {
		c.Remains = append(c.Remains, Remains{Gone: r.Gone, Resources: r.Resources, Constraints: r.Constraints, Waits: r.Waits, Later: r.Later})
	}
}

// removal is a part of the old configuration that stays in force until what was removed of it has stopped.
type removal struct {
	Gone        []string            // primitives that are to stop
	Resources   []policy.Resource   // their top-level resources, as they were
	Constraints []policy.Constraint // about these, as they were
	Waits       []string            // top-level resources of the new configuration that count afterwards
	Later       []string            // its constraints that count afterwards
}

// removals compares the configuration in force with the next one.
//
// A removed resource must stop under its old configuration: after its dependents, before
// its dependencies, with its own parameters and timeouts. So each top-level resource that
// loses a part stays as it was, and what is to take its place waits. Two resources belong
// together when one takes the name of the other, or a place in its group, or may be the same
// thing under another name: a file system must not be mounted again while it is still mounted.
func removals(old, next *policy.Config) []removal {
	for _, option := range []string{"stop-orphan-resources", "stop-removed-resources"} {
		if policy.IsFalse(Option(next, option)) {
			return nil // what is removed runs on
		}
	}
	p := newConfigDiff(old, next)
	if len(p.gone) == 0 {
		return nil
	}
	p.join()
	all := p.remains()
	for p.contradicts(all) {
		all = p.remains()
	}
	return all
}

// ended returns the resource names that may have operator settings and that the next
// configuration removes, or reuses for another kind or agent.
func ended(from *State, next *policy.Config) []string {
	last := from.Config.Policy
	olds, _ := index(last)
	names := map[string]bool{}
	for name := range olds {
		names[name] = true
	}
	for name := range from.Settings.Resources {
		names[name] = true
	}
	for _, r := range from.Settings.Rules {
		names[r.Resource] = true
	}
	for name := range from.Settings.Moves {
		names[name] = true
	}
	eachResource(next.Resources, func(r *policy.Resource) {
		if old := olds[r.ID]; old != nil && old.Kind == r.Kind && agentOf(old, last) == agentOf(r, next) {
			delete(names, r.ID)
		}
	})
	return slices.Sorted(maps.Keys(names))
}

// configDiff compares the configuration in force with the next one.
type configDiff struct {
	old, next       *policy.Config
	olds, nexts     map[string]*policy.Resource // by name
	oldTop, nextTop map[string]string           // the top-level resource of each name
	oldCall, call   map[string]string           // see callable
	gone            map[string]bool             // primitives that are not there any more, or something else
	stillRead       map[string]bool             // see attributesRead
	ties            [][]string                  // see tied
	sets            map[string]string           // which top-level resources belong together: a forest
	later           map[string]string           // orders that wait, and for which top-level resource's set
}

// Top-level resources of both configurations are in the same sets: these tell them apart.
const (
	before = "before "
	after  = "after "
)

func newConfigDiff(old, next *policy.Config) *configDiff {
	p := &configDiff{old: old, next: next, gone: map[string]bool{}, sets: map[string]string{}, later: map[string]string{}}
	p.olds, p.oldTop = index(old)
	p.nexts, p.nextTop = index(next)
	p.oldCall, p.call = callable(old.Resources), callable(next.Resources)
	p.stillRead = attributesRead(next)
	shapes := map[string]shape{}
	eachPrimitive(next.Resources, func(r, top *policy.Resource) { shapes[r.ID] = shapeOf(r, top, next) })
	eachPrimitive(old.Resources, func(r, top *policy.Resource) {
		if now, known := shapes[r.ID]; !known || !shapeOf(r, top, old).becomes(now) {
			p.gone[r.ID] = true
		}
	})
	return p
}

func index(c *policy.Config) (all map[string]*policy.Resource, tops map[string]string) {
	all, tops = map[string]*policy.Resource{}, map[string]string{}
	for i := range c.Resources {
		eachResource(c.Resources[i:i+1], func(r *policy.Resource) { all[r.ID], tops[r.ID] = r, c.Resources[i].ID })
	}
	return all, tops
}

// shape is what matters for stopping a primitive: its agent and how it is cloned.
type shape struct {
	agent                        string
	cloned, numbered, promotable bool
}

func shapeOf(r, top *policy.Resource, c *policy.Config) shape {
	s := shape{agent: agentOf(r, c), cloned: top.Kind == policy.Clone}
	if s.cloned {
		s.numbered = policy.IsTrue(metaOf(top, c, "globally-unique"))
		s.promotable = policy.IsTrue(metaOf(top, c, "promotable"))
	}
	return s
}

// becomes says whether what runs in one shape can go on in another one. A change of
// globally-unique needs a stop, and a promoted instance must be demoted while it is still a
// clone.
func (s shape) becomes(next shape) bool {
	return s.agent == next.agent && s.numbered == next.numbered && (!s.promotable || next.cloned)
}

// agentOf is a primitive's agent, also where a template says it.
func agentOf(r *policy.Resource, c *policy.Config) string {
	for i := range c.Templates {
		if r.Template != "" && c.Templates[i].ID == r.Template {
			r = &c.Templates[i]
			break
		}
	}
	return r.Class + ":" + r.Provider + ":" + r.Type
}

// metaOf is a meta-attribute as it is written, with the resource or as a default.
func metaOf(r *policy.Resource, c *policy.Config, name string) string {
	for _, set := range slices.Concat(r.Meta, c.ResourceDefaults) {
		for _, p := range set.Pairs {
			if p.Name == name && !p.NoValue {
				return p.Value
			}
		}
	}
	return ""
}

// find and unite are a union-find over the sets.
func (p *configDiff) find(x string) string {
	for p.sets[x] != "" {
		x = p.sets[x]
	}
	return x
}

func (p *configDiff) unite(a, b string) {
	if a, b = p.find(a), p.find(b); a != b {
		p.sets[b] = a
	}
}

// join finds what belongs together.
func (p *configDiff) join() {
	p.ties = p.tied()
	for _, name := range mapkeys.Sorted(p.oldTop) {
		if top, still := p.nextTop[name]; still {
			p.unite(before+p.oldTop[name], after+top)
		}
	}
	marks := map[string]string{} // what identifies a removed primitive, and its top-level resource
	eachPrimitive(p.old.Resources, func(r, top *policy.Resource) {
		if p.gone[r.ID] {
			for _, mark := range identity(r, p.old) {
				marks[mark] = top.ID
			}
		}
	})
	eachPrimitive(p.next.Resources, func(r, top *policy.Resource) {
		if _, was := p.oldTop[r.ID]; was {
			return
		}
		for _, mark := range identity(r, p.next) {
			if old, same := marks[mark]; same {
				p.unite(before+old, after+top.ID)
			}
		}
	})
	p.joinOrdered()
}

// earlierForm rewrites a constraint of the old configuration so that it needs no tags, templates or shared sets.
func (p *configDiff) earlierForm(c policy.Constraint) []policy.Constraint {
	all := spelledOut(c, p.old, p.olds)
	for i := range all {
		all[i] = called(all[i], p.oldCall)
	}
	return all
}

// joinOrdered makes a regrouped or newly cloned resource keep its old form while an order ties it
// to a removed one. The order knows it only by its old name and members.
func (p *configDiff) joinOrdered() {
	for _, c := range p.old.Constraints {
		if c.Order == nil {
			continue
		}
		for _, one := range p.earlierForm(c) {
			names := named(one)
			i := slices.IndexFunc(names, func(name string) bool { return p.losesPart(p.olds[name]) })
			for _, name := range names {
				if i >= 0 && (!p.sameMembers(name) || p.call[name] != name) {
					p.unite(before+p.oldTop[names[i]], before+p.oldTop[name])
				}
			}
		}
	}
}

func (p *configDiff) losesPart(r *policy.Resource) bool {
	lost := false
	if r != nil {
		eachPrimitive([]policy.Resource{*r}, func(part, _ *policy.Resource) { lost = lost || p.gone[part.ID] })
	}
	return lost
}

func (p *configDiff) sameMembers(name string) bool {
	return slices.Equal(partNames(p.olds[name]), partNames(p.nexts[name]))
}

// identity returns the keys by which a renamed resource is recognised: its agent with all
// parameters, and each path, device, address or unit that it names.
func identity(r *policy.Resource, c *policy.Config) []string {
	var out, all []string
	r = expanded(r, c)
	for _, set := range r.Params {
		for _, p := range set.Pairs {
			all = append(all, p.Name+"="+p.Value)
			out = append(out, Marks(p.Name, p.Value)...)
		}
	}
	slices.Sort(all)
	return append(out, agentOf(r, c)+" "+strings.Join(all, "\n"))
}
