package control

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// chain is a random configuration in a form that is easy to judge: links one after the
// other, each a primitive, a group or a clone, and the dependencies of later links on
// earlier ones.
type chain struct {
	links []link
	on    [][2]int // a later link stands on an earlier one
}

type link struct {
	id      string
	members []string // with their agents: "a", "a!" is another agent
	group   bool
	clone   bool
	leads   bool // a promotable clone; its dependents wait for its promotion
}

func anyChain(t *rapid.T, names []string) chain {
	var c chain
	names = rapid.Permutation(names).Draw(t, "names")
	for rest := names[:rapid.IntRange(0, len(names)).Draw(t, "kept")]; len(rest) > 0; {
		l := link{id: fmt.Sprint("g", rapid.IntRange(0, 9).Draw(t, "id")), clone: rapid.IntRange(0, 3).Draw(t, "clone") == 0}
		n := rapid.IntRange(1, min(3, len(rest))).Draw(t, "members")
		l.group = n > 1
		l.leads = l.clone && !l.group && rapid.Bool().Draw(t, "leads")
		for _, name := range rest[:n] {
			if rapid.IntRange(0, 5).Draw(t, "other agent") == 0 {
				name += "!"
			}
			l.members = append(l.members, name)
		}
		rest = rest[n:]
		if slices.ContainsFunc(c.links, func(o link) bool { return o.id == l.id }) {
			l.id += fmt.Sprint("-", len(c.links))
		}
		for i := range c.links {
			if rapid.IntRange(0, 2).Draw(t, "stands") == 0 {
				c.on = append(c.on, [2]int{i, len(c.links)})
			}
		}
		c.links = append(c.links, l)
	}
	return c
}

func (l link) name() string {
	if l.group || l.clone {
		return l.id
	}
	return strings.TrimSuffix(l.members[0], "!")
}

func (c chain) config() *policy.Config {
	var list []policy.Resource
	for _, l := range c.links {
		var members []policy.Resource
		for _, name := range l.members {
			r := dummy(strings.TrimSuffix(name, "!"))
			if name != r.ID {
				r.Type = "Other"
			}
			members = append(members, r)
		}
		r := members[0]
		if l.group {
			id := l.id
			if l.clone {
				id += "-members"
			}
			r = collective(policy.Group, id, "", members...)
		}
		if l.clone {
			r = collective(policy.Clone, l.id, fmt.Sprint("promotable=", l.leads), r)
		}
		list = append(list, r)
	}
	var orders []policy.Constraint
	for _, on := range c.on {
		o := thenStart(c.links[on[0]].name(), c.links[on[1]].name())
		if c.links[on[0]].leads {
			o.Order.FirstAction, o.Order.ThenAction = policy.TaskPromote, policy.TaskStart
		}
		orders = append(orders, o)
	}
	return configOf(orders, list...)
}

// footing is the simple reference model of what [state.SetConfig.Part] and
// [state.State.InForce] do with whole configurations: a list of the dependencies between
// running resources.
type footing struct {
	last  chain
	as    map[string]string // as what each primitive runs
	gone  map[string]bool   // what runs so shall run no more
	stand map[stands]bool
}

type stands struct {
	on, who  string // primitives
	sameNode bool   // members of one group
}

func (c chain) stands() map[stands]bool {
	all := map[stands]bool{}
	for _, l := range c.links {
		for i, m := range l.members {
			for _, earlier := range l.members[:i] {
				all[stands{strings.TrimSuffix(earlier, "!"), strings.TrimSuffix(m, "!"), true}] = true
			}
		}
	}
	for _, on := range c.on {
		for _, a := range c.links[on[0]].members {
			for _, b := range c.links[on[1]].members {
				all[stands{strings.TrimSuffix(a, "!"), strings.TrimSuffix(b, "!"), false}] = true
			}
		}
	}
	return all
}

// shapes says as what each primitive is configured: "a!" is another agent, and a leader
// can only go on as a clone.
func (c chain) shapes() map[string]string {
	out := map[string]string{}
	for _, l := range c.links {
		for _, m := range l.members {
			out[strings.TrimSuffix(m, "!")] = fmt.Sprint(m, " clone=", l.clone, " leads=", l.leads)
		}
	}
	return out
}

// change notes what a change removes. What the last one asked for counts where it was
// carried out: everywhere if that is settled, else for what has started since.
func (f *footing) change(next chain, settled bool, started func(name string) bool) {
	last, now := f.last.shapes(), next.shapes()
	for name, shape := range last {
		if settled || started(name) {
			f.as[name], f.gone[name] = shape, false
		}
	}
	all := f.last.stands()
	for s := range f.stand {
		if !all[s] && !f.gone[s.on] && !f.gone[s.who] || settled {
			delete(f.stand, s)
		}
	}
	for s := range all {
		if settled {
			f.stand[s] = true
		}
	}
	for name, as := range f.as {
		agent, _, _ := strings.Cut(as, " ")
		same := strings.HasPrefix(now[name], agent+" ")
		f.gone[name] = !same || strings.Contains(as, "leads=true") && !strings.Contains(now[name], "clone=true")
	}
	f.last = next
}

// TestRemovedStopInOrder removes, regroups, renames and replaces at random, also while
// the last change is still being carried out. Whatever is removed: each stop begins only
// when all that stood on it has stopped; and in the end everything runs that shall run,
// and nothing else.
func TestRemovedStopInOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		names := []string{"a", "b", "c", "d", "e", "f"}
		g := newGround(t, "n1", "n2")
		for _, name := range names { // every agent wants its instance on n1 to lead
			g.must(state.Command{SetAttribute: &state.SetAttribute{Node: "n1", Name: "master-" + name, Value: "10"}})
		}
		f := &footing{as: map[string]string{}, gone: map[string]bool{}, stand: map[stands]bool{}}
		g.began = func(a policy.Action) {
			for s := range f.stand {
				if s.on != state.BaseName(a.Resource) || !f.gone[s.on] && !f.gone[s.who] {
					continue
				}
				for node, running := range g.runs {
					for instance, since := range running {
						if state.BaseName(instance) == s.who && (!s.sameNode || node == a.Node) && since < g.s.Config.Version {
							t.Fatalf("%s of %s on %s begins while %s, which stood on it, runs on %s:\n%s", a.Task, a.Resource, a.Node, s.who, node, strings.Join(g.trace, "\n"))
						}
					}
				}
			}
		}
		pick := func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "next") }
		started := func(name string) bool {
			for _, running := range g.runs {
				for instance, since := range running {
					if state.BaseName(instance) == name && since == g.s.Config.Version {
						return true
					}
				}
			}
			return false
		}
		settled := true
		for range rapid.IntRange(2, 4).Draw(t, "changes") {
			next := anyChain(t, names)
			f.change(next, settled, started)
			g.trace = append(g.trace, fmt.Sprintf("--- %+v", next))
			g.set(next.config())
			settled = g.steps(pick, rapid.SampledFrom([]int{0, 3, 10, 400, 400}).Draw(t, "steps"))
		}
		g.settle(pick)
		if len(g.s.Removed) > 0 {
			d, _ := decide.Decide(g.s, g.now, "n1", true)
			t.Fatalf("%s\nleft: %+v\n%s", d.Plan, g.s.Removed, strings.Join(g.trace, "\n"))
		}
		g.mustRun(f.last)
	})
}

// mustRun checks that everything runs that is configured, and nothing else.
func (g *ground) mustRun(c chain) {
	want := map[string]int{}
	for _, l := range c.links {
		for _, m := range l.members {
			want[strings.TrimSuffix(m, "!")] = map[bool]int{false: 1, true: len(g.runs)}[l.clone]
		}
	}
	for _, running := range g.runs {
		for instance := range running {
			want[state.BaseName(instance)]--
		}
	}
	for name, n := range want {
		if n != 0 {
			g.t.Fatalf("%s: %d too few:\n%s", name, n, strings.Join(g.trace, "\n"))
		}
	}
}

// without is a chain less some primitives, and otherwise the same.
func (c chain) without(gone map[string]bool) chain {
	var next chain
	place := map[int]int{}
	for i, l := range c.links {
		l.members = slices.DeleteFunc(slices.Clone(l.members), func(m string) bool { return gone[strings.TrimSuffix(m, "!")] })
		if len(l.members) > 0 {
			place[i] = len(next.links)
			next.links = append(next.links, l)
		}
	}
	for _, on := range c.on {
		a, first := place[on[0]]
		b, then := place[on[1]]
		if first && then {
			next.on = append(next.on, [2]int{a, b})
		}
	}
	return next
}

// TestRemovalLeavesTheRestAlone: only what stood on something removed is stopped with it.
func TestRemovalLeavesTheRestAlone(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		names := []string{"a", "b", "c", "d", "e", "f"}
		g := newGround(t, "n1")
		for _, name := range names {
			g.must(state.Command{SetAttribute: &state.SetAttribute{Node: "n1", Name: "master-" + name, Value: "10"}})
		}
		c := anyChain(t, names)
		g.set(c.config())
		g.settle(first)
		affected := map[string]bool{}
		for _, name := range rapid.SliceOfDistinct(rapid.SampledFrom(names), rapid.ID).Draw(t, "gone") {
			affected[name] = true
		}
		next := c.without(affected)
		for more := true; more; {
			more = false
			for s := range c.stands() {
				if affected[s.on] && !affected[s.who] {
					affected[s.who], more = true, true
				}
			}
		}
		g.began = func(a policy.Action) {
			if !affected[state.BaseName(a.Resource)] {
				t.Fatalf("%s stood on nothing that was removed:\n%s", a.Resource, strings.Join(g.trace, "\n"))
			}
		}
		g.trace = append(g.trace, fmt.Sprintf("--- %+v", next))
		g.set(next.config())
		g.settle(func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "next") })
		g.mustRun(next)
	})
}
