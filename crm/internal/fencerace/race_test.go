package fencerace

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

var begun = time.Unix(1_700_000_000, 0)

func set(pairs ...string) []policy.NVSet {
	var s policy.NVSet
	for p := range slices.Chunk(pairs, 2) {
		s.Pairs = append(s.Pairs, policy.Pair{Name: p[0], Value: p[1]})
	}
	return []policy.NVSet{s}
}

func device(name, agent, declared string, params ...string) policy.Resource {
	return policy.Resource{ID: name, Kind: policy.Primitive, Class: "stonith", Type: agent, Meta: set(TimeMeta, declared), Params: set(params...)}
}

// cluster has the members n1 to n6. Each priority is that of one resource on its node.
func cluster(priorities map[string]int, resources ...policy.Resource) *state.State {
	s := state.New()
	s.Config = state.Config{Version: 1, Policy: &policy.Config{Resources: resources}}
	for i := range 6 {
		name := fmt.Sprint("n", i+1)
		s.Nodes[name] = &state.Node{Name: name, Phase: state.PhaseMember, Boot: 1, Incarnation: 1}
	}
	for node, priority := range priorities {
		r := policy.Resource{ID: "on-" + node, Kind: policy.Primitive, Class: "holdfast", Type: "fake", Meta: set("priority", fmt.Sprint(priority))}
		s.Config.Policy.Resources = append(s.Config.Policy.Resources, r)
		s.Nodes[node].History = map[string]*state.ResourceHistory{r.ID: {Class: r.Class, Type: r.Type}}
		s = state.Ended(s, node, policy.Action{Resource: r.ID, HistoryID: r.ID, Task: policy.TaskStart}, true, 1)
	}
	return s
}

func TestDeviceTime(t *testing.T) {
	bmc := func(declared string, params ...string) []policy.Resource {
		return []policy.Resource{device("a", "ipmi", declared, params...)}
	}
	for _, c := range []struct {
		name     string
		devices  []policy.Resource
		measured []int64
		want     Time
	}{
		{"unknown", bmc(""), nil, Time{12 * time.Second, Assumed}},
		{"a cloud", []policy.Resource{device("a", "fence_aws", "")}, nil, Time{90 * time.Second, Assumed}},
		{"a fencing without a measurement", bmc(""), []int64{0}, Time{12 * time.Second, Assumed}},
		{"quick once", bmc(""), []int64{3000}, Time{6 * time.Second, Assumed}},
		{"slow once", bmc(""), []int64{7000}, Time{7 * time.Second, Measured}},
		{"quick three times", bmc(""), []int64{1000, 3000, 2000}, Time{3 * time.Second, Measured}},
		{"declared", bmc("5s"), []int64{3000}, Time{5 * time.Second, Declared}},
		{"slower than declared", bmc("5s"), []int64{7000}, Time{7 * time.Second, Measured}},
		{"the agent's own delay", bmc("5s", "delay", "15"), nil, Time{20 * time.Second, Declared}},
		{"a slower fallback", append(bmc("5s"), device("b", "fence_apc", "8s")), nil, Time{8 * time.Second, Declared}},
		{"the device of another node", bmc("5s", "pcmk_host_list", "n2"), nil, Time{}},
		{"storage fencing", []policy.Resource{device("a", "scsi", "")}, nil, Time{}},
	} {
		s := cluster(nil, c.devices...)
		for _, took := range c.measured {
			s.FenceLog = append(s.FenceLog, state.FenceRecord{Receipt: &fencing.Receipt{Devices: []string{"a"}, TookMS: took}})
		}
		if got := DeviceTime(s, "n1"); got != c.want {
			t.Errorf("%s: %v (%s), want %v (%s)", c.name, got, got.Source, c.want, c.want.Source)
		}
	}
}

func TestTheWholeSideCounts(t *testing.T) {
	s := cluster(map[string]int{"n1": 60, "n3": 40, "n4": 40})
	for name, sides := range map[string][2][]string{"voters": {{"n1", "n2"}, {"n3", "n4"}}, "members without a vote": {{"n1"}, {"n3"}}} {
		a, b := Race{State: s, Shared: s, Ours: sides[0], Theirs: sides[1]}, Race{State: s, Shared: s, Ours: sides[1], Theirs: sides[0]}
		a.AddMembers(func(n string) bool { return n != "n4" && n != "n6" })
		b.AddMembers(func(n string) bool { return n == "n4" || n == "n6" })
		if !b.Turns().First.Before(a.Turns().First) {
			t.Errorf("%s: the side of n3 and n4 is not the first", name)
		}
	}
}

// Whatever each side observes, and even if one side lacks the latest entries, the first "off" takes effect before the other
// side may send one. If both have the same state, that also holds for repeated attempts.
func TestOneSideSurvives(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		takes := time.Duration(rapid.IntRange(50, 60_000).Draw(t, "milliseconds")) * time.Millisecond
		draw := func() *state.State {
			nodes := rapid.SampledFrom([]string{"n1", "n2", "n3", "n4", "n5", "n6"})
			return cluster(rapid.MapOf(nodes, rapid.IntRange(0, 2)).Draw(t, "priorities"),
				device("a", "ipmi", fmt.Sprint(takes.Milliseconds(), "ms"), "pcmk_delay_base", nodes.Draw(t, "delayed")+rapid.SampledFrom([]string{":0s", ":5s"}).Draw(t, "delay")))
		}
		old, round := draw(), 3
		latest := old
		if rapid.Bool().Draw(t, "lags") {
			latest, round = draw(), 0
		}
		a := Race{State: latest, Shared: old, Begun: begun, Ours: []string{"n1", "n4"}, Theirs: []string{"n2", "n3"}}
		b := Race{State: old, Shared: old, Begun: begun.Add(time.Duration(rapid.IntRange(-1, 1).Draw(t, "skew")) * skew), Ours: a.Theirs, Theirs: a.Ours}
		var sent []time.Time
		for _, r := range []Race{a, b} {
			r.CutOff = rapid.Bool().Draw(t, "cut off")
			heard := rapid.SliceOf(rapid.SampledFrom([]string{"n5", "n6"})).Draw(t, "heard")
			r.AddMembers(func(n string) bool { return slices.Contains(heard, n) })
			turns := r.Turns()
			ready := begun.Add(time.Duration(rapid.IntRange(0, round*200).Draw(t, "late")) * takes / 50)
			sent = append(sent, ready.Add(turns.Wait(ready)))
		}
		if gap := sent[0].Sub(sent[1]).Abs(); gap < takes {
			t.Fatalf("the sides send %v apart, and the device needs %v", gap, takes)
		}
	})
}
