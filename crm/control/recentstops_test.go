package control

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestLetGo: an agent of our own hears that another node has just let go of the resource,
// and only then.
func TestLetGo(t *testing.T) {
	ip := policy.Resource{ID: "ip", Kind: policy.Primitive, Class: "holdfast", Type: "vip"}
	g := newGround(t, "n1", "n2")
	away := func(node string) []policy.Constraint {
		return []policy.Constraint{{Location: &policy.Location{ID: "l", Resource: "ip", Node: node, Score: "-INFINITY"}}}
	}
	told := func() string {
		d, err := decide.Decide(g.s, g.now, "n1", true)
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range d.Ready {
			if a.Task == policy.TaskStart {
				a.HistoryID = decide.HistoryName(a)
				tellLetGo(g.s, &a, g.now)
				return a.Meta[state.LetGo]
			}
		}
		return "no start"
	}
	g.set(configOf(away("n2"), ip))
	for range 2 { // probes
		g.steps(first, 1)
	}
	if got := told(); got != "" {
		t.Errorf("the first start ever: %q", got)
	}
	g.settle(first)
	g.set(configOf(away("n1"), ip))
	for told() == "no start" {
		if g.steps(first, 1) {
			t.Fatal("it does not move")
		}
	}
	if got := told(); got != "true" {
		t.Errorf("a move: %q", got)
	}
	g.now = g.now.Add(2 * letGoFor)
	if got := told(); got != "" {
		t.Errorf("long after the stop: %q", got)
	}
}

// TestReleased: a start is told that nobody needs to look for a rival only when it is
// certain where the address was, and that it has just gone from there.
func TestReleased(t *testing.T) {
	for _, c := range []struct {
		what   string
		stop   policy.OpRecord
		change func(g *ground, start *policy.Action)
		after  time.Duration
		unseen bool // no state with the pending stop reaches the controller
		want   string
	}{
		{what: "a move", want: "true"},
		{what: "a quick stop", unseen: true, want: "true"},
		{what: "a quick stop has failed", unseen: true, stop: policy.OpRecord{RC: 1}},
		{what: "a quick stop was none", unseen: true, stop: policy.OpRecord{RC: 1, NeverRan: true}},
		{what: "the stop is a while ago", after: releasedFor},
		{what: "the stop was none", stop: policy.OpRecord{RC: 1, NeverRan: true}},
		{what: "the stop has failed", stop: policy.OpRecord{RC: 1}},
		{what: "another address is started", change: func(_ *ground, start *policy.Action) {
			start.Params = map[string]string{"ip": "192.0.2.2"}
		}},
		{what: "a third node may have it", change: func(g *ground, start *policy.Action) {
			h := *g.s.Nodes["n3"].History["ip"]
			h.Records = map[string]policy.OpRecord{"ip_last_0": {Operation: policy.TaskStart, Status: policy.OpTimeout, RC: 1}}
			g.s.Nodes["n3"].History["ip"] = &h
		}},
	} {
		ip := policy.Resource{ID: "ip", Kind: policy.Primitive, Class: "holdfast", Type: "vip", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "ip", Value: "192.0.2.1"}}}}}
		on := func(node string) *policy.Config {
			return configOf([]policy.Constraint{{Location: &policy.Location{ID: "l", Resource: "ip", Node: node, Score: "INFINITY"}}}, ip)
		}
		g, r := newGround(t, "n1", "n2", "n3"), releases{}
		g.set(on("n1"))
		g.settle(first)
		g.set(on("n2"))
		next := func(task string) policy.Action {
			d, err := decide.Decide(g.s, g.now, "n1", true)
			if err != nil {
				t.Fatal(err)
			}
			for _, a := range d.Plan.Actions {
				if a.Task == task && a.Resource == "ip" {
					a.HistoryID = decide.HistoryName(a)
					return a
				}
			}
			t.Fatalf("%s: there is no %s", c.what, task)
			return policy.Action{}
		}
		stop, start := next(policy.TaskStop), next(policy.TaskStart)
		ordered := g.now
		r.tell(g.s, &stop, ordered)
		began := g.must(state.Command{Begin: &state.Begin{Seen: g.index, Ops: []state.Operation{{Key: stop.ID, Node: stop.Node, Action: stop, Class: stop.Class, Type: stop.Type}}}})
		was := g.s
		g.must(state.Command{Result: &state.Result{Op: began.Ops[0], Node: stop.Node, Incarnation: 1, Resource: "ip", Record: c.stop}})
		if c.unseen {
			g.now = ordered // each command takes a second here
		} else {
			r.observe(g.now, was, g.s)
		}
		if c.change != nil {
			c.change(g, &start)
		}
		again := start
		r.tell(g.s, &start, g.now.Add(c.after))
		if got := start.Meta[state.Released]; got != c.want {
			t.Errorf("%s: released is %q", c.what, got)
		}
		if r.tell(g.s, &again, g.now.Add(c.after)); again.Meta[state.Released] != c.want {
			t.Errorf("%s: the order was refused, and the next one is told otherwise", c.what)
		}
		if c.want == "" {
			continue
		}
		began = g.must(state.Command{Begin: &state.Begin{Seen: g.index, Ops: []state.Operation{{Key: start.ID, Node: start.Node, Action: start, Class: start.Class, Type: start.Type}}}})
		was = g.s
		g.must(state.Command{Result: &state.Result{Op: began.Ops[0], Node: start.Node, Incarnation: 1, Resource: "ip"}})
		if r.observe(g.now, was, g.s); len(r) > 0 {
			t.Errorf("%s: the release outlasts the start", c.what)
		}
	}
}

// TestReleasedWithItsNode: the address was on n1, which is lost.
func TestReleasedWithItsNode(t *testing.T) {
	for _, c := range []struct {
		what      string
		unfenced  bool
		timeoutMS int64
		class     fencing.Class
		takes     time.Duration // from the loss to the fencing
		want      string
	}{
		{what: "its power is cut", class: fencing.Power, want: "true"},
		{what: "its power is cut much later", class: fencing.Power, takes: letGoFor},
		{what: "it is cut off from its disks", class: fencing.Fabric, timeoutMS: 200},
		{what: "a person says that it is off", class: fencing.Manual},
		{what: "it is not fenced yet", timeoutMS: 200},
		{what: "no fencing, and a quick timeout", unfenced: true, timeoutMS: 200, want: "true"},
		{what: "no fencing, and a timeout of 1 s", unfenced: true, timeoutMS: 1000},
		{what: "no fencing, and the default timeout", unfenced: true},
	} {
		params := map[string]string{"ip": "192.0.2.1"}
		ip := policy.Resource{ID: "ip", Kind: policy.Primitive, Class: "holdfast", Type: "vip", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "ip", Value: params["ip"]}}}}}
		g, r := newGround(t, "n1", "n2", "n3"), releases{}
		config := configOf([]policy.Constraint{{Location: &policy.Location{ID: "l", Resource: "ip", Node: "n1", Score: "100"}}}, ip)
		g.set(config)
		g.settle(first)
		if !c.unfenced {
			config.Options = nil
			g.set(config)
		}
		g.s.Config.Cluster.FailureTimeoutMS = c.timeoutMS
		apply := func(command state.Command) {
			was := g.s
			g.must(command)
			r.observe(g.now, was, g.s)
		}
		boot := g.s.Nodes["n1"].Boot
		apply(state.Command{Lost: &state.Lost{Node: "n1", Boot: boot}})
		if c.class != "" {
			g.now = g.now.Add(c.takes)
			apply(state.Command{FenceConfirm: &state.FenceConfirm{Target: "n1", Boot: boot, Receipt: fencing.Receipt{Target: "n1", Boot: boot, Class: c.class}}})
		}
		start := policy.Action{Task: policy.TaskStart, Class: "holdfast", Node: "n2", HistoryID: "ip", Params: params}
		if r.tell(g.s, &start, g.now); start.Meta[state.Released] != c.want {
			t.Errorf("%s: released is %q", c.what, start.Meta[state.Released])
		}
	}
}
