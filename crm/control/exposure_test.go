package control

import (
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

// Where nobody may start a fence device, the advice is what ends that, and no cleanup.
func TestWhyNoDeviceRuns(t *testing.T) {
	all := func(node string) state.Command {
		return state.Command{SetNode: &state.SetNode{Node: node, Maintenance: new(true)}}
	}
	for _, c := range []struct {
		options []policy.Pair
		do      []state.Command
		want    string
	}{
		{nil, nil, "'crm explain fence' shows why the device has not started"},
		{nil, []state.Command{{SetCluster: &state.SetCluster{Maintenance: new(true)}}}, "the cluster is in maintenance: 'crm maintenance off'"},
		{[]policy.Pair{{Name: "maintenance-mode", Value: "true"}}, nil, "the cluster is in maintenance: 'crm maintenance off'"},
		{nil, []state.Command{all("n1"), all("n2")}, "all nodes are in maintenance: 'crm node ready n1'"},
		{nil, []state.Command{{SetResource: &state.SetResource{Resource: "fence", Maintenance: new("true")}}}, "'crm resource maintenance fence off'"},
		{nil, []state.Command{{SetResource: &state.SetResource{Resource: "fence", Managed: new("false")}}}, "'crm resource manage fence'"},
	} {
		g := newGround(t, "n1", "n2")
		conf := cluster()
		conf.Options = []policy.NVSet{{ID: "o", Pairs: c.options}}
		g.set(conf)
		for _, cmd := range c.do {
			g.must(cmd)
		}
		d, err := decide.Decide(g.s, g.now.Add(time.Second), "n1", true)
		if err != nil {
			t.Fatal(err)
		}
		if got := d.Unprotected("n1"); !strings.HasSuffix(got, c.want) && !strings.HasSuffix(got, c.want+"'") {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}

// The secret of the only device is on one node. The others can be fenced by that one, and it by nobody.
func TestADeviceThatOnlyItsTargetCanUseDoesNotProtectIt(t *testing.T) {
	c := cluster()
	w, device := newWorld(t, 5, c, "n1", "n2", "n3"), c.Resources[0].ID
	for _, name := range []string{"n1", "n2"} {
		w.hosts[name].agent.Always(device, agents.Start, fake.Answer{Delay: time.Millisecond, Code: agents.ErrInstalled})
	}
	w.run(30 * time.Second)
	for _, name := range []string{"n1", "n2"} {
		w.apply(state.Command{By: "test", StartMove: &state.Move{Resource: device, Node: name, Until: w.now.Add(5 * time.Second).Unix()}})
		w.run(10 * time.Second)
	}
	d, err := decide.Decide(w.s, w.now, "n1", true)
	if err != nil {
		t.Fatal(err)
	}
	if got := d.Exposed([]string{"n1", "n2", "n3"}); len(got) != 1 || !slices.Equal(got[0].Nodes, []string{"n3"}) || !strings.Contains(got[0].Text, "lacks") {
		w.fail("exposed: %+v", got)
	}
	w.wantRunning("a", "b", "c", "d")
}

// A device that names a node protects it only if a fencing would use it.
func TestAnUnusableDeviceProtectsNobody(t *testing.T) {
	param := func(r *policy.Resource, name, value string) {
		r.Params[0].Pairs = append(r.Params[0].Pairs, policy.Pair{Name: name, Value: value})
	}
	level := func(c *policy.Config, devices ...string) {
		other, guard := device("other"), device("guard")
		other.Params[0].Pairs[0].Value, guard.Type = "n1", "heuristics"
		c.Resources, c.FencingLevels = append(c.Resources, other, guard), []policy.FenceLevel{{ID: "level", Target: "n2", Index: 1, Devices: devices}}
	}
	for name, c := range map[string]struct {
		change  func(*policy.Config)
		exposed string
	}{
		"a map":                     {func(c *policy.Config) { param(&c.Resources[0], "pcmk_host_map", "n1:1;n2:2;n3:3") }, ""},
		"a map with a typo":         {func(c *policy.Config) { param(&c.Resources[0], "pcmk_host_map", "n1:1;n2;2;n3:3") }, "n1 n2 n3"},
		"it lists its targets":      {func(c *policy.Config) { param(&c.Resources[0], "pcmk_host_check", "dynamic-list") }, ""},
		"it has no list":            {func(c *policy.Config) { c.Resources[0].Params = nil }, ""},
		"a guard before the device": {func(c *policy.Config) { level(c, "guard", "fence") }, ""},
		"a guard alone":             {func(c *policy.Config) { level(c, "guard") }, "n2"},
		"another node's device":     {func(c *policy.Config) { level(c, "other") }, "n2"},
		"an empty level":            {func(c *policy.Config) { level(c) }, "n2"},
	} {
		w, next := three(t, 5, cluster()), cluster()
		c.change(next)
		w.configure(next)
		w.run(10 * time.Second)
		d, err := decide.Decide(w.s, w.now, w.leader, true)
		if err != nil {
			t.Fatal(err)
		}
		var nodes []string
		for _, e := range d.Exposed([]string{"n1", "n2", "n3"}) {
			if nodes = append(nodes, e.Nodes...); !strings.Contains(e.Text, "'crm fence levels ") {
				t.Errorf("%s: %s", name, e.Text)
			}
		}
		if got := strings.Join(nodes, " "); got != c.exposed {
			t.Errorf("%s: exposed are %q", name, got)
		}
		w.wantRunning("a", "b", "c", "d")
	}
}

// A machine with two power supplies is off only when both are.
func TestALevelProtectsOnlyWithAllItsDevices(t *testing.T) {
	for name, x := range map[string]struct {
		levels  [][]string
		code    agents.Code // of the second device's start
		exposed bool
	}{
		"both work":                     {[][]string{{"fence", "second"}}, agents.OK, false},
		"one fails":                     {[][]string{{"fence", "second"}}, agents.ErrGeneric, true},
		"another level does without it": {[][]string{{"fence", "second"}, {"fence"}}, agents.ErrGeneric, false},
	} {
		c := cluster()
		c.Resources = append(c.Resources, device("second"))
		for i, devices := range x.levels {
			c.FencingLevels = append(c.FencingLevels, policy.FenceLevel{Target: "n2", Index: i + 1, Devices: devices})
		}
		w := newWorld(t, 5, c, "n1", "n2", "n3")
		for _, h := range w.hosts {
			h.agent.Always("second", agents.Start, fake.Answer{Delay: 2 * time.Second, Code: x.code})
		}
		used := false
		for range 120 {
			w.run(100 * time.Millisecond)
			used = used || slices.ContainsFunc([]string{"a", "b", "c", "d"}, func(r string) bool { return w.hosts["n2"].agent.State(r) != fake.Stopped })
		}
		d, err := decide.Decide(w.s, w.now, w.leader, true)
		if err != nil {
			t.Fatal(err)
		}
		why := d.Unprotected("n2")
		if used == x.exposed || (why != "") != x.exposed || x.exposed && !strings.HasPrefix(why, "no complete fence level for n2 works yet (second)") || d.Unprotected("n1") != "" {
			t.Errorf("%s: n2 was used: %v; %q", name, used, why)
		}
		w.wantRunning("a", "b", "c", "d")
	}
}
