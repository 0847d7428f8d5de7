package control

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// What a node has ended by itself, without a majority, is no failure once it has been seen to.
func TestWhatWasEndedAloneIsNoFailure(t *testing.T) {
	for reason, forgotten := range map[string]bool{state.StoppedAlone: true, "it crashed": false} {
		w := three(t, 9, cluster())
		where := w.on("d")
		basis, _ := w.s.Nodes[where].History["d"].LastRecord("d")
		w.hosts[where].agent.Set("d", fake.Stopped)
		w.apply(state.Command{By: where, Result: &state.Result{
			Node: where, Incarnation: w.s.Nodes[where].Incarnation, Resource: "d",
			Record: policy.OpRecord{Operation: state.Noticed, TransitionID: basis.TransitionID, RC: 7, ExitReason: reason},
		}})
		w.run(30 * time.Second)
		w.wantRunning("d")
		left := ""
		for key := range w.s.Nodes[where].Failures {
			if strings.HasPrefix(key, "d#") {
				left = key
			}
		}
		if (left == "") != forgotten {
			w.fail("%s: %q is left", reason, left)
		}
	}
}

// The cluster's own stop does not set off what a monitor's on-fail asks for.
func TestAStopWithoutQuorumIsAStop(t *testing.T) {
	for i, onFail := range slices.Repeat([]string{"fence", "block", "stop", "standby", "ignore"}, 2) {
		c := cluster()
		d := &c.Resources[len(c.Resources)-1]
		d.Operations.List = []policy.Op{{ID: "m", Name: policy.TaskMonitor, Interval: "10s", Attributes: []policy.Pair{{Name: "on-fail", Value: onFail}}}}
		w := three(t, 9, c)
		where := w.on("d")
		monitor := w.s.Nodes[where].History["d"].Records["d_monitor_10000"]
		w.hosts[where].agent.Set("d", fake.Stopped)
		if n := w.s.Nodes[where]; i%2 == 1 { // it was lost, and its join reaches the log first
			w.apply(state.Command{Lost: &state.Lost{Node: where, Boot: n.Boot}})
			w.apply(state.Command{By: where, Join: &state.Join{Node: where, Boot: n.Boot, Incarnation: n.Incarnation, Remember: true}})
		}
		w.apply(state.Command{By: where, Result: &state.Result{
			Node: where, Incarnation: w.s.Nodes[where].Incarnation, Resource: "d", Alone: true,
			Record: policy.OpRecord{Operation: policy.TaskMonitor, IntervalMS: 10000, TransitionID: monitor.TransitionID, RC: 7, ExitReason: state.StoppedAlone},
		}})
		if failures := w.s.Nodes[where].Failures; len(failures) > 0 {
			w.fail("on-fail %s: it counts as %v", onFail, failures)
		}
		w.run(5 * time.Second)
		w.wantRunning("d")
		if len(w.s.FenceLog) > 0 {
			w.fail("on-fail %s: %s was fenced", onFail, w.s.FenceLog[0].Target)
		}
	}
}
