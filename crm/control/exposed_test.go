package control

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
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
		{nil, nil, "crm resource cleanup fence"},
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
		d, err := Decide(g.s, g.now.Add(time.Second), "n1", true)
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
	d, err := Decide(w.s, w.now, "n1", true)
	if err != nil {
		t.Fatal(err)
	}
	if got := d.Exposed([]string{"n1", "n2", "n3"}); len(got) != 1 || !slices.Equal(got[0].Nodes, []string{"n3"}) || !strings.Contains(got[0].Text, "lacks") {
		w.fail("exposed: %+v", got)
	}
	w.wantRunning("a", "b", "c", "d")
}
