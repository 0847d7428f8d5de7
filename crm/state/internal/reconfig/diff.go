package reconfig

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Removal is a part of the old configuration that stays in force until what was removed of it has stopped.
type Removal struct {
	Gone        []string            // primitives that are to stop
	Resources   []policy.Resource   // their top-level resources, as they were
	Constraints []policy.Constraint // about these, as they were
	Waits       []string            // top-level resources of the new configuration that count afterwards
	Later       []string            // its constraints that count afterwards
}

// Removals compares the configuration in force with the next one.
//
// A removed resource must stop under its old configuration: after its dependents, before
// its dependencies, with its own parameters and timeouts. So each top-level resource that
// loses a part stays as it was, and what is to take its place waits. Two resources belong
// together when one takes the name of the other, or a place in its group, or may be the same
// thing under another name: a file system must not be mounted again while it is still mounted.
func Removals(old, next *policy.Config) []Removal {
	for _, option := range []string{"stop-orphan-resources", "stop-removed-resources"} {
		if policy.IsFalse(static.Read(next).Option(option).Text) {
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
	p.olds, p.oldTop = tree.Index(old)
	p.nexts, p.nextTop = tree.Index(next)
	p.oldCall, p.call = tree.ConstraintNames(old.Resources), tree.ConstraintNames(next.Resources)
	p.stillRead = attributesRead(next)
	shapes := map[string]shape{}
	oldView, nextView := static.Read(old), static.Read(next)
	tree.EachPrimitive(next.Resources, func(r, top *policy.Resource) { shapes[r.ID] = shapeOf(r, top, next, nextView) })
	tree.EachPrimitive(old.Resources, func(r, top *policy.Resource) {
		if now, known := shapes[r.ID]; !known || !shapeOf(r, top, old, oldView).becomes(now) {
			p.gone[r.ID] = true
		}
	})
	return p
}

// shape is what matters for stopping a primitive: its agent and how it is cloned.
type shape struct {
	agent                        string
	cloned, numbered, promotable bool
}

func shapeOf(r, top *policy.Resource, c *policy.Config, view *static.View) shape {
	s := shape{agent: tree.Agent(r, c), cloned: top.Kind == policy.Clone}
	if s.cloned {
		s.numbered, s.promotable = view.Meta(top, "globally-unique").May(policy.IsTrue), view.Promotable(top)
	}
	return s
}

// becomes says whether what runs in one shape can go on in another one. A change of
// globally-unique needs a stop, and a promoted instance must be demoted while it is still a
// clone.
func (s shape) becomes(next shape) bool {
	return s.agent == next.agent && s.numbered == next.numbered && (!s.promotable || next.cloned)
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

// join puts the top-level resources that belong together into one set.
func (p *configDiff) join() {
	p.ties = p.tied()
	for _, name := range mapkeys.Sorted(p.oldTop) {
		if top, still := p.nextTop[name]; still {
			p.unite(before+p.oldTop[name], after+top)
		}
	}
	marks := map[string]string{} // what identifies a removed primitive, and its top-level resource
	tree.EachPrimitive(p.old.Resources, func(r, top *policy.Resource) {
		if p.gone[r.ID] {
			for _, mark := range Identity(r, p.old) {
				marks[mark] = top.ID
			}
		}
	})
	tree.EachPrimitive(p.next.Resources, func(r, top *policy.Resource) {
		if _, was := p.oldTop[r.ID]; was {
			return
		}
		for _, mark := range Identity(r, p.next) {
			if old, same := marks[mark]; same {
				p.unite(before+old, after+top.ID)
			}
		}
	})
	p.joinOrdered()
}

// earlierForm rewrites a constraint of the old configuration so that it needs no tags, templates or shared sets.
func (p *configDiff) earlierForm(c policy.Constraint) []policy.Constraint {
	all := tree.SpelledOut(c, p.old, p.olds)
	for i := range all {
		all[i] = tree.Renamed(all[i], p.oldCall)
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
			names := tree.Named(one)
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
		tree.EachPrimitive([]policy.Resource{*r}, func(part, _ *policy.Resource) { lost = lost || p.gone[part.ID] })
	}
	return lost
}

func (p *configDiff) sameMembers(name string) bool {
	return slices.Equal(tree.PartNames(p.olds[name]), tree.PartNames(p.nexts[name]))
}
