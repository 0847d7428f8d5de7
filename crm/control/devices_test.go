package control

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// ownDevices has a device for n1 that may run on n2 only, and a resource that may run on n1 and n2.
func ownDevices() *policy.Config {
	own, others := device("st-n1"), device("others")
	own.Params[0].Pairs[0].Value, others.Params[0].Pairs[0].Value = "n1", "n2 n3"
	at := func(rsc, node, score string) policy.Constraint {
		return policy.Constraint{Location: &policy.Location{ID: rsc + "-" + node, Resource: rsc, Node: node, Score: score}}
	}
	return &policy.Config{
		Resources:   []policy.Resource{own, others, primitive("c")},
		Constraints: []policy.Constraint{at("st-n1", "n1", "-INFINITY"), at("st-n1", "n3", "-INFINITY"), at("c", "n3", "-INFINITY"), at("c", "n2", "100")},
	}
}

func TestADeviceWithoutANodeStillProtects(t *testing.T) {
	yes, stopped := true, "Stopped"
	standby := func(w *world) {
		w.apply(state.Command{By: "test", SetNode: &state.SetNode{Node: "n2", Standby: &yes}})
	}
	change := func(w *world) {
		next := ownDevices()
		next.Resources[0].Params[0].Pairs = append(next.Resources[0].Params[0].Pairs, policy.Pair{Name: "ip", Value: "192.0.2.1"})
		w.apply(state.Command{By: "test", SetConfig: &state.SetConfig{Base: w.s.Config.Version, Policy: next}})
		standby(w)
	}
	tested := func(ok bool) func(*world) {
		return func(w *world) {
			change(w)
			w.run(10 * time.Second)
			w.apply(state.Command{By: "test", TestFencing: &state.TestFencing{Target: "n1"}})
			answer := state.TestAnswer{OK: ok, Devices: []state.DeviceAnswer{{Device: "st-n1", OK: ok}}}
			w.apply(state.Command{By: "n2", FenceTested: &state.FenceTested{ID: w.s.FenceTests[0].ID, Node: "n2", Answer: answer, Remember: true}})
		}
	}
	for name, c := range map[string]struct {
		do  func(*world)
		why string // c stays stopped; "" if it moves to n1
	}{
		"standby": {do: standby},
		"kill":    {do: func(w *world) { w.killHost("n2") }},
		"boot": {do: func(w *world) {
			standby(w)
			w.run(20 * time.Second)
			w.killHost("n1")
			w.run(20 * time.Second)
			w.bootHost("n1")
		}},
		"stopped": {why: "st-n1 is stopped", do: func(w *world) {
			w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "st-n1", TargetRole: &stopped}})
			standby(w)
		}},
		"failed": {why: "see 'crm status' for the failure", do: func(w *world) {
			h := w.s.Nodes["n2"].History["st-n1"]
			last, _ := h.LastRecord("st-n1")
			w.apply(state.Command{Result: &state.Result{
				Node: "n2", Incarnation: w.s.Nodes["n2"].Incarnation, Resource: "st-n1",
				Record: policy.OpRecord{RC: 1, TransitionID: last.TransitionID},
			}})
			standby(w)
		}},
		"changed":                      {why: "st-n1 may not run on any available node", do: change},
		"changed, and tested":          {do: tested(true)},
		"changed, and its test failed": {why: "crm fence test n1", do: tested(false)},
	} {
		t.Run(name, func(t *testing.T) {
			w := three(t, 1, ownDevices())
			if w.on("c") != "n2" {
				w.fail("c begins on %q", w.on("c"))
			}
			c.do(w)
			w.run(time.Minute)
			moved := strings.Contains(strings.Join(w.trace, "\n"), "n1: start c -> ok") // it may be back on n2 by now
			if text := w.blockedText(); moved != (c.why == "") || !strings.Contains(text, c.why) {
				w.fail("c runs on %q; blocked: %s", w.on("c"), text)
			}
		})
	}
}
