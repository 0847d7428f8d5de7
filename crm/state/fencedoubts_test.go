package state

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

func devices(param string) *policy.Config {
	return &policy.Config{Resources: []policy.Resource{{
		ID: "ipmi-n1", Kind: policy.Primitive, Class: "stonith", Type: "fence_ipmilan",
		Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "ip", Value: param}}}},
	}}}
}

// TestWhatEndsADoubt: a device that was wrong is remembered until better is known of it.
func TestWhatEndsADoubt(t *testing.T) {
	fence := func(h *history, attempt int) {
		h.must(Command{FenceBegin: &FenceBegin{Target: "n1", Boot: 1, Action: "reboot", Reason: "lost", Executor: "n3", Attempt: attempt}})
	}
	wrong := fencing.Doubt{Device: "ipmi-n1", Hit: "n2", HitBoot: 1, Text: "n2 fell silent"}
	test := func(h *history) {
		h.must(Command{TestFencing: &TestFencing{Target: "n1"}})
		h.must(Command{FenceTested: &FenceTested{ID: h.s.FenceTests[0].ID, Node: "n3", Answer: TestAnswer{OK: true}}})
	}
	for what, c := range map[string]struct {
		then  func(h *history)
		stays bool
	}{
		"nothing happens": {func(*history) {}, true},
		"the next attempt fails for another reason": {func(h *history) {
			fence(h, 2)
			h.must(Command{FenceEnd: &FenceEnd{ID: h.s.Fencing["n1"].ID, Attempt: 2, Target: "n1", Boot: 1, Error: "no answer"}})
		}, true},
		"it fences the node for certain": {func(h *history) {
			fence(h, 2)
			r := receipt("n1", 1)
			r.Devices, r.Class = []string{"ipmi-n1"}, fencing.Power
			h.must(Command{FenceEnd: &FenceEnd{ID: h.s.Fencing["n1"].ID, Attempt: 2, Target: "n1", Boot: 1, Executor: "n3", Receipt: r}})
		}, false},
		"another device does": {func(h *history) {
			fence(h, 2)
			r := receipt("n1", 1)
			r.Devices, r.Class = []string{"pdu"}, fencing.Power
			h.must(Command{FenceEnd: &FenceEnd{ID: h.s.Fencing["n1"].ID, Attempt: 2, Target: "n1", Boot: 1, Executor: "n3", Receipt: r}})
		}, true},
		"it is configured anew": {func(h *history) { h.must(Command{SetConfig: &SetConfig{Base: 1, Policy: devices("10.0.0.2")}}) }, false},
		"something else is": {func(h *history) {
			h.must(Command{SetConfig: &SetConfig{Base: 1, Policy: devices("10.0.0.1"), Comment: "x"}})
		}, true},
		"n2 was only silent": {test, false},
		"n2 has booted again since": {func(h *history) {
			h.must(Command{Join: &Join{Node: "n2", Boot: 2, Incarnation: 1}})
			test(h)
		}, true},
	} {
		t.Run(what, func(t *testing.T) {
			h := begin(t)
			h.must(Command{SetConfig: &SetConfig{Policy: devices("10.0.0.1")}})
			for _, n := range []string{"n1", "n2", "n3"} {
				h.must(Command{Join: &Join{Node: n, Boot: 1, Incarnation: 1}})
			}
			fence(h, 1)
			h.must(Command{FenceEnd: &FenceEnd{ID: h.s.Fencing["n1"].ID, Attempt: 1, Target: "n1", Boot: 1, Error: "n2 fell silent", Doubts: []fencing.Doubt{wrong}}})
			if !doubted(h.s, "ipmi-n1", "n1") || doubted(h.s, "ipmi-n1", "n2") {
				t.Fatalf("doubts: %+v", h.s.FenceDoubts)
			}
			if c.then(h); doubted(h.s, "ipmi-n1", "n1") != c.stays {
				t.Errorf("doubts: %+v", h.s.FenceDoubts)
			}
		})
	}
}

func doubted(s *State, device, target string) bool {
	return slices.ContainsFunc(s.DoubtsAbout(target), func(d fencing.Doubt) bool { return d.Device == device })
}

// A node that was cut off is not heard while a device lies about it. It tells when it is back.
func TestANodeThatSurvivesItsFencingCastsDoubt(t *testing.T) {
	for class, doubts := range map[fencing.Class]bool{fencing.Power: true, fencing.Fabric: false} {
		h := begin(t)
		h.join("n1", 1, 1)
		h.join("n3", 1, 1)
		survived := Command{Survived: &Survived{Node: "n1", Boot: 1}}
		h.refused(Stale, "no further fence device", survived)
		h.must(Command{Lost: &Lost{Node: "n1", Boot: 1}})
		h.must(Command{FenceBegin: &FenceBegin{Target: "n1", Boot: 1, Action: "reboot", Reason: "lost", Executor: "n3", Attempt: 1}})
		r := receipt("n1", 1)
		r.Devices, r.Class = []string{"ipmi-n1"}, class
		h.must(Command{FenceEnd: &FenceEnd{ID: h.s.Fencing["n1"].ID, Attempt: 1, Target: "n1", Boot: 1, Executor: "n3", Receipt: r}})
		h.apply(survived)
		if doubted(h.s, "ipmi-n1", "n1") != doubts || (h.s.Nodes["n1"].Proven.At == 0) != doubts {
			t.Errorf("class %s: doubts %+v, proof %+v", class, h.s.FenceDoubts, h.s.Nodes["n1"].Proven)
		}
		h.refused(Stale, "no further fence device", survived) // once is enough
	}
}

// The devices of n1 and n2 are swapped, and an operator fences n1. Both nodes end up fenced.
func TestCrossedFencingsProveNothing(t *testing.T) {
	for name, x := range map[string]struct{ executorFalls, otherLost, doubted bool }{
		"a bystander is hit":            {false, true, true},
		"the executor is hit":           {true, true, true},
		"the device answered too early": {false, false, false},
	} {
		h := begin(t)
		for _, n := range []string{"n1", "n2", "n3"} {
			h.join(n, 1, 1)
		}
		try := func(target, executor, by string, attempt int) {
			h.must(Command{FenceBegin: &FenceBegin{
				Target: target, Boot: 1, Action: "reboot", Reason: "x", Executor: executor, Attempt: attempt,
				Requested: by, Manual: by != "", Fell: attempt > 1 && x.executorFalls,
			}})
		}
		confirm := func(target string) {
			f, r := h.s.Fencing[target], receipt(target, 1)
			r.Devices, r.Class = []string{"power"}, fencing.Power
			h.must(Command{FenceEnd: &FenceEnd{ID: f.ID, Attempt: f.Attempt, Target: target, Boot: 1, Executor: "n3", Receipt: r}})
		}
		if x.executorFalls {
			try("n1", "n2", "root", 1)
		} else {
			try("n1", "n3", "root", 1)
			h.must(Command{FenceEnd: &FenceEnd{ID: h.s.Fencing["n1"].ID, Attempt: 1, Target: "n1", Boot: 1, Error: "heard", Doubts: []fencing.Doubt{{Device: "power"}}}})
		}
		try("n1", "n3", "", 2)
		if x.otherLost {
			try("n2", "n3", "", 1)
			confirm("n2")
		}
		confirm("n1")
		if doubted(h.s, "power", "n1") != x.doubted || h.s.Nodes["n1"].Proven.Fenced == x.doubted || h.s.Nodes["n2"].Proven.Fenced {
			t.Errorf("%s: doubts %+v, proofs %+v and %+v", name, h.s.FenceDoubts, h.s.Nodes["n1"].Proven, h.s.Nodes["n2"].Proven)
		}
	}
}

func TestATestFindsAForeignPlug(t *testing.T) {
	h := begin(t)
	h.must(Command{SetConfig: &SetConfig{Policy: devices("10.0.0.1")}})
	h.join("n1", 1, 1)
	h.join("n3", 1, 1)
	for _, x := range []struct {
		answer  DeviceAnswer
		doubted bool
	}{
		{DeviceAnswer{Foreign: true}, true},
		{DeviceAnswer{Text: "no answer"}, true},
		{DeviceAnswer{OK: true, Text: string(fencing.IsOff)}, true}, // while the node is off
		{DeviceAnswer{OK: true, Text: string(fencing.IsOn)}, false},
	} {
		x.answer.Device = "ipmi-n1"
		h.must(Command{TestFencing: &TestFencing{Target: "n1"}})
		test := h.s.FenceTests[len(h.s.FenceTests)-1]
		h.must(Command{FenceTested: &FenceTested{ID: test.ID, Node: "n3", Answer: TestAnswer{OK: x.answer.OK, Devices: []DeviceAnswer{x.answer}}}})
		if doubted(h.s, "ipmi-n1", "n1") != x.doubted {
			t.Errorf("after %+v: %+v", x.answer, h.s.FenceDoubts)
		}
	}
}
