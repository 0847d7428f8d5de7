package control

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// ground is a cluster in which every order is carried out at once and well. It notes
// what runs where, and since which version of the configuration.
type ground struct {
	t     failer
	s     *state.State
	index uint64
	now   time.Time
	runs  map[string]map[string]int64 // node, instance: version
	trace []string
	began func(a policy.Action) // before each stop and demote
}

type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

func newGround(t failer, nodes ...string) *ground {
	g := &ground{t: t, s: state.New(), now: time.Unix(1_800_000_000, 0), runs: map[string]map[string]int64{}}
	for _, n := range nodes {
		g.runs[n] = map[string]int64{}
		g.must(state.Command{By: n, Join: &state.Join{Node: n, Boot: 1, Incarnation: 1}})
	}
	return g
}

func (g *ground) must(c state.Command) state.Outcome {
	g.t.Helper()
	g.index++
	g.now = g.now.Add(time.Second)
	c.At = g.now.UnixMilli()
	data, err := c.Encode()
	if err != nil {
		g.t.Fatalf("%v", err)
	}
	var out state.Outcome
	if g.s, out = state.Apply(g.s, state.Entry{Index: g.index, Term: 1, Data: data}); out.Refused != nil {
		g.t.Fatalf("%s: %v\n%s", data, out.Refused, strings.Join(g.trace, "\n"))
	}
	return out
}

// set changes the configuration as a daemon does.
func (g *ground) set(c *policy.Config) {
	g.t.Helper()
	change := &state.SetConfig{Base: g.s.Config.Version, Policy: c}
	change.Part(g.s)
	g.must(state.Command{By: "test", SetConfig: change})
}

// settle carries out decision after decision. pick chooses which of the ready actions
// comes next.
func (g *ground) settle(pick func(n int) int) {
	g.t.Helper()
	if !g.steps(pick, 400) {
		g.t.Fatalf("it never ends:\n%s", strings.Join(g.trace, "\n"))
	}
}

// steps is settle for so many actions, and says whether nothing is left to do.
func (g *ground) steps(pick func(n int) int, limit int) bool {
	g.t.Helper()
	for range limit {
		d, err := decide.Decide(g.s, g.now, "n1", true)
		if err != nil {
			g.t.Fatalf("%v", err)
		}
		if len(d.Plan.Problems) > 0 {
			g.t.Fatalf("what is in force makes no sense: %+v\n%s", d.Plan.Problems, strings.Join(g.trace, "\n"))
		}
		var ready []policy.Action
		for _, a := range d.Ready {
			if a.Kind == policy.ResourceAction {
				ready = append(ready, a)
			}
		}
		if len(ready) == 0 {
			return true
		}
		g.carryOut(ready[pick(len(ready))])
	}
	return false
}

func (g *ground) carryOut(a policy.Action) {
	g.t.Helper()
	a.HistoryID = decide.HistoryName(a)
	g.trace = append(g.trace, fmt.Sprintf("%s %s (%s) on %s: %s", a.Task, a.Resource, a.Type, a.Node, reasons(a.Reasons)))
	here, rc := g.runs[a.Node], int64(0)
	switch a.Task {
	case policy.TaskStop, policy.TaskDemote:
		if g.began != nil {
			g.began(a)
		}
		if a.Task == policy.TaskStop {
			delete(here, a.HistoryID)
		}
	case policy.TaskStart:
		here[a.HistoryID] = g.s.Config.Version
	case policy.TaskMonitor:
		if _, on := here[a.HistoryID]; !on {
			rc = 7
		}
	}
	op := state.Operation{Key: a.ID, Node: a.Node, Action: a, Class: a.Class, Provider: a.Provider, Type: a.Type}
	id := g.must(state.Command{Begin: &state.Begin{Seen: g.index, Ops: []state.Operation{op}}}).Ops[0]
	g.must(state.Command{Result: &state.Result{Op: id, Node: a.Node, Incarnation: 1, Resource: a.HistoryID, Record: policy.OpRecord{RC: rc}}})
}

func first(int) int { return 0 }

// lines are the actions since the last call, without monitors.
func (g *ground) lines() string {
	var out []string
	for _, line := range g.trace {
		if !strings.HasPrefix(line, policy.TaskMonitor) {
			head, _, _ := strings.Cut(line, ":")
			out = append(out, strings.ReplaceAll(head, " (Dummy)", ""))
		}
	}
	g.trace = nil
	return strings.Join(out, ", ")
}

func dummy(id string) policy.Resource {
	return policy.Resource{ID: id, Kind: policy.Primitive, Class: "ocf", Provider: "test", Type: "Dummy"}
}

func collective(kind policy.Kind, id string, meta string, children ...policy.Resource) policy.Resource {
	r := policy.Resource{ID: id, Kind: kind, Children: children}
	if name, value, ok := strings.Cut(meta, "="); ok {
		r.Meta = []policy.NVSet{{Pairs: []policy.Pair{{Name: name, Value: value}}}}
	}
	return r
}

func configOf(constraints []policy.Constraint, list ...policy.Resource) *policy.Config {
	return &policy.Config{
		Options:   []policy.NVSet{{Pairs: []policy.Pair{{Name: "fencing-enabled", Value: "false"}}}},
		Resources: list, Constraints: constraints,
	}
}

func thenStart(first, then string) policy.Constraint {
	return policy.Constraint{Order: &policy.Order{ID: first + "-" + then, First: first, Then: then}}
}

// TestRemoved tells what happens when something is removed that runs.
func TestRemoved(t *testing.T) {
	group := func(id string, members ...string) policy.Resource {
		var list []policy.Resource
		for _, m := range members {
			list = append(list, dummy(m))
		}
		return collective(policy.Group, id, "", list...)
	}
	other := dummy("b")
	other.Type = "Other"
	on := func(r policy.Resource, device string) policy.Resource {
		r.Params = []policy.NVSet{{Pairs: []policy.Pair{{Name: "device", Value: device}}}}
		return r
	}
	for _, c := range []struct {
		what      string
		old, next *policy.Config
		want      string
	}{
		{"a whole group", configOf(nil, group("g", "a", "b", "c")), configOf(nil), "stop c on n1, stop b on n1, stop a on n1"},
		{"one member", configOf(nil, group("g", "a", "b", "c")), configOf(nil, group("g", "a", "c")), "stop c on n1, stop b on n1, start c on n1"},
		{"a member of a dissolved group", configOf(nil, group("g", "a", "b", "c")), configOf(nil, dummy("a"), dummy("c")), "stop c on n1, stop b on n1, start c on n1"},
		{"a group that is dissolved", configOf(nil, group("g", "a", "b")), configOf(nil, dummy("a"), dummy("b")), ""},
		{"a group under another name", configOf(nil, group("g", "a", "b")), configOf(nil, group("h", "a", "b")), ""},
		{"what another one stands on", configOf([]policy.Constraint{thenStart("a", "b")}, dummy("a"), dummy("b")), configOf(nil, dummy("b")), "stop b on n1, stop a on n1, start b on n1"},
		{"what stands on another one", configOf([]policy.Constraint{thenStart("a", "b")}, dummy("a"), dummy("b")), configOf(nil, dummy("a")), "stop b on n1"},
		{"both", configOf([]policy.Constraint{thenStart("a", "b")}, dummy("a"), dummy("b")), configOf(nil), "stop b on n1, stop a on n1"},
		{
			"a name for something else", configOf([]policy.Constraint{thenStart("b", "c")}, dummy("b"), dummy("c")), configOf([]policy.Constraint{thenStart("b", "c")}, other, dummy("c")),
			"stop c on n1, stop b on n1, start b (Other) on n1, start c on n1",
		},
		{
			"the same under another name", configOf(nil, on(dummy("a"), "/dev/x")), configOf([]policy.Constraint{thenStart("z", "y")}, dummy("y"), on(dummy("z"), "/dev/x")),
			"stop a on n1, start z on n1, start y on n1",
		},
		{
			"an order that is turned round at once", configOf([]policy.Constraint{thenStart("a", "b"), thenStart("b", "c")}, dummy("a"), dummy("b"), dummy("c")),
			configOf([]policy.Constraint{thenStart("c", "a")}, dummy("a"), dummy("c")), "stop c on n1, stop b on n1, stop a on n1, start c on n1, start a on n1",
		},
		{
			"a group that is turned round at once", configOf(nil, group("g", "a", "b", "c")), configOf(nil, group("g", "c", "a")),
			"stop c on n1, stop b on n1, stop a on n1, start c on n1, start a on n1",
		},
	} {
		t.Run(c.what, func(t *testing.T) {
			g := newGround(t, "n1")
			g.set(c.old)
			g.settle(first)
			g.trace = nil
			g.set(c.next)
			g.settle(first)
			if got := g.lines(); got != c.want {
				t.Errorf("want %s\ngot  %s", c.want, got)
			}
			if len(g.s.Removed) > 0 {
				t.Errorf("left: %+v", g.s.Removed)
			}
		})
	}
}

// What stops for a removal starts again where its stickiness had kept it, in the plan too.
func TestARemovalMovesNothing(t *testing.T) {
	prefers := func(name, node string) policy.Constraint {
		return policy.Constraint{Location: &policy.Location{ID: name + "-prefers", Resource: name, Node: node, Score: "50"}}
	}
	sticky := func(members ...policy.Resource) policy.Resource {
		return collective(policy.Group, "g", "resource-stickiness=100", members...)
	}
	a, b := dummy("a"), dummy("b")
	for what, c := range map[string]struct {
		orders    []policy.Constraint
		old, next []policy.Resource
	}{
		"the first member":       {nil, []policy.Resource{sticky(a, b)}, []policy.Resource{sticky(b)}},
		"what a group stands on": {[]policy.Constraint{thenStart("a", "g"), prefers("a", "n2")}, []policy.Resource{a, sticky(b)}, []policy.Resource{sticky(b)}},
	} {
		g := newGround(t, "n1", "n2")
		for _, node := range []string{"n2", "n1"} {
			g.set(configOf(append(c.orders, prefers("g", node)), c.old...))
			g.settle(first)
		}
		g.trace = nil
		g.set(configOf([]policy.Constraint{prefers("g", "n1")}, c.next...))
		plans, err := decide.Foresee(g.s, g.now, "n1", true)
		if err != nil || plans[len(plans)-1].Plan.Placement[0].Node != "n2" {
			t.Errorf("%s: planned %+v, %v", what, plans[len(plans)-1].Plan.Placement, err)
		}
		g.settle(first)
		if got := g.lines(); got != "stop b on n2, stop a on n2, start b on n2" || g.s.Interrupted != nil {
			t.Errorf("%s: %s; still noted: %v", what, got, g.s.Interrupted)
		}
	}
}

// TestForgottenLeaderStops: a promotable clone of which the state knows nothing but its
// history, because it was removed by an older version, is demoted where it leads.
func TestForgottenLeaderStops(t *testing.T) {
	c := cluster()
	c.Resources = append(c.Resources, collective(policy.Clone, "all", "promotable=true", dummy("p")))
	w := newWorld(t, 1, c, "n1", "n2", "n3")
	w.run(time.Second)
	w.apply(state.Command{SetAttribute: &state.SetAttribute{Node: "n2", Name: "master-p", Value: "10"}})
	w.run(30 * time.Second)
	if got := w.hosts["n2"].agent.State("p"); got != fake.Promoted {
		t.Fatalf("p is %v on n2", got)
	}
	w.apply(state.Command{SetConfig: &state.SetConfig{Base: 1, Policy: cluster()}})
	w.run(30 * time.Second)
	for name, h := range w.hosts {
		if got := h.agent.State("p"); got != fake.Stopped {
			t.Errorf("p is %v on %s\n%s", got, name, strings.Join(w.trace[len(w.trace)-30:], "\n"))
		}
	}
}

// TestBalancingIsSaid: when resources come or go, others may move to balance the nodes. The
// plan says that it is only for that, and a stickiness ends it.
func TestBalancingIsSaid(t *testing.T) {
	for _, sticky := range []bool{false, true} {
		c := func(names ...string) *policy.Config {
			var list []policy.Resource
			for _, name := range names {
				list = append(list, dummy(name))
			}
			next := configOf(nil, list...)
			if sticky {
				next.ResourceDefaults = []policy.NVSet{{Pairs: []policy.Pair{{Name: "resource-stickiness", Value: "1"}}}}
			}
			return next
		}
		g := newGround(t, "n1", "n2", "n3")
		g.set(c("b"))
		g.settle(first)
		g.set(c("a", "b"))
		balances := false
		for range 20 {
			d, err := decide.Decide(g.s, g.now, "n1", true)
			if err != nil {
				t.Fatal(err)
			}
			for _, a := range d.Plan.Actions {
				for _, r := range a.Reasons {
					balances = balances || r.Balances()
				}
			}
			g.steps(first, 1)
		}
		if balances == sticky {
			t.Errorf("sticky %t: balances %t\n%s", sticky, balances, strings.Join(g.trace, "\n"))
		}
	}
}

// A text that was loaded from a CIB may have meta-attributes with the highest score.
func TestNoScoreOutweighsASettingOrARemoval(t *testing.T) {
	stopped := "Stopped"
	for how, stop := range map[string]func(*ground){
		"stopped": func(g *ground) {
			g.must(state.Command{SetResource: &state.SetResource{Resource: "a", TargetRole: &stopped}})
		},
		"removed": func(g *ground) { g.set(configOf(nil)) },
	} {
		for _, score := range []string{"INFINITY", "+INFINITY", "2000000"} {
			g, a := newGround(t, "n1"), dummy("a")
			a.Meta = append(a.Meta, policy.NVSet{ID: "loaded", Score: score, Pairs: []policy.Pair{{Name: "target-role", Value: "Started"}}})
			g.set(configOf(nil, a))
			g.settle(first)
			g.trace = nil
			stop(g)
			g.settle(first)
			if got := g.lines(); got != "stop a on n1" {
				t.Errorf("%s, score %s: %q", how, score, got)
			}
		}
	}
}

func TestNoSetOfOptionsOutweighsMaintenance(t *testing.T) {
	g, on := newGround(t, "n1"), true
	c := configOf(nil, dummy("a"))
	c.Options = append(c.Options, policy.NVSet{ID: "cib-bootstrap-options", Pairs: []policy.Pair{{Name: "maintenance-mode", Value: "false"}}})
	g.must(state.Command{SetCluster: &state.SetCluster{Maintenance: &on}})
	g.set(c)
	g.settle(first)
	if got := g.lines(); got != "" {
		t.Error(got)
	}
}

// The first member of a group is removed while it starts. The preview has the others run on.
func TestThePreviewOfARemovalDuringAStart(t *testing.T) {
	c := cluster()
	c.Resources[1].Children = slices.Insert(c.Resources[1].Children, 0, primitive("first"))
	w := three(t, 9, c)
	w.hosts[w.on("first")].agent.Script("first", agents.Start, fake.Answer{Delay: 15 * time.Second})
	w.crash("first")
	w.run(5 * time.Second)
	set := &state.SetConfig{Base: w.s.Config.Version, Policy: cluster()}
	set.Part(w.s)
	w.apply(state.Command{SetConfig: set})
	steps, err := decide.Foresee(w.s, w.now, w.leader, true)
	if err != nil {
		t.Fatal(err)
	}
	if running := decide.Instances(steps[len(steps)-1].Plan.Placement, map[string]bool{"first": true, "a": true, "b": true}); len(running) != 2 {
		t.Errorf("after %d decisions these run: %+v", len(steps), running)
	}
}
