package state

import (
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

// startedByTheRelease has a device that n2 has started below format 8.
func startedByTheRelease(t *testing.T, configured string) *history {
	h := begin(t)
	h.join("n1", 1, 1)
	h.join("n2", 1, 1)
	h.configureDevice(configured)
	h.result(h.begin(deviceStart()), "n2", "st", 0)
	return h
}

func (h *history) configureDevice(ip string) {
	device := policy.Resource{ID: "st", Kind: policy.Primitive, Class: "stonith", Type: "ipmi", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "ip", Value: ip}}}}}
	h.must(Command{SetConfig: &SetConfig{Base: h.s.Config.Version, Policy: &policy.Config{Resources: []policy.Resource{device}}}})
}

func deviceStart() Operation {
	start := order("start", "n2", "st", policy.TaskStart, 0)
	start.Class, start.Provider, start.Type, start.Action.Params = "stonith", "", "ipmi", map[string]string{"ip": "192.0.2.1"}
	return start
}

func TestAStartProvesNothingAboutParametersThatWereSetMeanwhile(t *testing.T) {
	for ip, want := range map[string]bool{"192.0.2.1": true, "192.0.2.2": false} {
		h, start := startedByTheRelease(t, "192.0.2.1"), deviceStart()
		start.Remember = true
		op := h.begin(start)
		h.configureDevice(ip)
		h.must(Command{Log: 10, Result: &Result{Op: op, Node: "n2", Incarnation: 1, Resource: "st"}})
		if got := h.s.Answered["st"]; got != want {
			t.Errorf("with ip=%s, answered is %t", ip, got)
		}
	}
}

func TestAnswersOfTheReleaseAreRecalled(t *testing.T) {
	stop := order("stop", "n2", "st", policy.TaskStop, 0)
	stop.Class, stop.Remember = "stonith", true
	for name, c := range map[string]Command{
		"stop": {Begin: &Begin{Seen: 100, Ops: []Operation{stop}}},
		"loss": {Lost: &Lost{Node: "n2", Boot: 1, Heard: 1}},
		"boot": {Join: &Join{Node: "n2", Boot: 2, Incarnation: 1, Remember: true}},
	} {
		h := startedByTheRelease(t, "192.0.2.1")
		if h.must(c); !h.s.Answered["st"] {
			t.Errorf("%s: the answer is lost", name)
		}
		h = startedByTheRelease(t, "192.0.2.2")
		if h.must(c); h.s.Answered["st"] {
			t.Errorf("%s: a changed device counts as having answered", name)
		}
		h = startedByTheRelease(t, "192.0.2.1")
		c.Fit(releasedFormat)
		if h.must(c); h.s.Answered != nil {
			t.Errorf("%s: the release could not read this state", name)
		}
	}
}

func TestAFenceTestLeavesTheStateReadableForTheRelease(t *testing.T) {
	h := startedByTheRelease(t, "192.0.2.1")
	h.must(Command{TestFencing: &TestFencing{Target: "n1"}})
	c := Command{FenceTested: &FenceTested{
		ID: h.s.FenceTests[0].ID, Node: "n2", Remember: true, Answer: TestAnswer{OK: true, Devices: []DeviceAnswer{{Device: "st", OK: true}}},
	}}
	c.Fit(releasedFormat)
	if h.must(c); h.s.Answered != nil {
		t.Errorf("answered: %v", h.s.Answered)
	}
}
