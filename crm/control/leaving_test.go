package control

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A monitor found a resource stopped, and what fails there shall be left alone: the node
// goes at once when it is asked to, with all else moved away, and nobody is fenced for it.
// That holds also where another resource would have to stop after the blocked one.
func TestABlockedResourceDetainsNoNode(t *testing.T) {
	for _, blocked := range []string{"c", "b", "a", "d"} {
		for _, runs := range []bool{false, true} {
			c := cluster()
			state.FindResource(c, blocked).Operations.List[0].Attributes = []policy.Pair{{Name: "on-fail", Value: "block"}}
			w := three(t, 6, c)
			leaver := w.on(blocked)
			h := w.hosts[leaver]
			code := int64(1)
			if !runs {
				h.agent.Set(blocked, fake.Stopped)
				code = 7
			}
			w.tell(h, h.boot, h.inc, &state.Result{Node: leaver, Incarnation: h.inc, Resource: blocked, Record: policy.OpRecord{
				RC: code, Operation: policy.TaskMonitor, IntervalMS: 10000, TransitionID: w.s.Nodes[leaver].History[blocked].Records[blocked+"_monitor_10000"].TransitionID,
			}})
			w.run(5 * time.Second)
			h.leaving = true
			w.apply(state.Command{By: leaver, Leave: &state.Leave{Node: leaver, Reason: "the daemon is stopped"}})
			w.run(10 * time.Second)
			if n := w.s.Nodes[leaver]; n.Phase != state.PhaseDown || len(n.Kept) == 0 {
				w.fail("%s with a blocked %s is %s and keeps %v", leaver, blocked, n.Phase, n.Kept)
			}
			w.killHost(leaver)
			h.leaving = false
			w.bootHost(leaver)
			w.run(time.Minute)
			if fencedNodes := w.fencedNodes(); len(fencedNodes) > 0 {
				w.fail("fenced: %v", fencedNodes)
			}
			w.wantRunning("a", "b", "c", "d")
		}
	}
}

// A slow stop is no reason to go: it ends, and then the node is empty.
func TestALeavingNodeWaitsForSlowStops(t *testing.T) {
	w := three(t, 6, cluster())
	leaver := w.on("b")
	h := w.hosts[leaver]
	h.agent.Always("b", "stop", fake.Answer{Delay: 15 * time.Second})
	h.leaving = true
	w.apply(state.Command{By: leaver, Leave: &state.Leave{Node: leaver, Reason: "the daemon is stopped"}})
	w.run(10 * time.Second)
	if n := w.s.Nodes[leaver]; n.Phase != state.PhaseMember {
		w.fail("%s is %s, and b was still stopping", leaver, n.Phase)
	}
	w.run(20 * time.Second)
	if n := w.s.Nodes[leaver]; n.Phase != state.PhaseDown || len(n.Kept) > 0 {
		w.fail("%s is %s and keeps %v", leaver, n.Phase, n.Kept)
	}
	w.wantRunning("a", "b", "c", "d")
}

func TestANodeThatIsLostWhileItLeavesIsFenced(t *testing.T) {
	w := three(t, 6, cluster())
	leaver := w.on("b")
	w.cutHost(leaver, time.Minute)
	w.apply(state.Command{By: leaver, Leave: &state.Leave{Node: leaver, Reason: "the daemon is stopped"}})
	w.apply(state.Command{By: "root", Cleanup: &state.Cleanup{Node: leaver, Forget: true}})
	w.apply(state.Command{Lost: &state.Lost{Node: leaver, Boot: w.s.Nodes[leaver].Boot}})
	if w.run(30 * time.Second); !slices.Contains(w.fencedNodes(), leaver) {
		w.fail("%s was not fenced, and nobody knows what runs there", leaver)
	}
	w.wantRunning("a", "b", "c", "d")
}

func TestAnEmptyNodeThatIsLostWhileItLeavesIsNotFenced(t *testing.T) {
	w := three(t, 6, cluster())
	leaver := w.on("b")
	w.setStandby(leaver, true)
	w.killHost(leaver)
	w.apply(state.Command{By: leaver, Leave: &state.Leave{Node: leaver, Reason: "the daemon is stopped"}})
	w.apply(state.Command{Lost: &state.Lost{Node: leaver, Boot: w.s.Nodes[leaver].Boot}})
	if w.run(30 * time.Second); len(w.fencedNodes()) > 0 {
		w.fail("fenced: %v", w.fencedNodes())
	}
}

// Whatever operators have left alone and asked to stop, a node that leaves is let go, and is not fenced.
func TestWhatIsLeftAloneDetainsNoNode(t *testing.T) {
	var names []string
	state.EachResource(cluster(), func(r *policy.Resource) { names = append(names, r.ID) })
	for _, alone := range names {
		for _, stopped := range names {
			for how, set := range map[string]state.SetResource{"maintenance": {Maintenance: new("true")}, "unmanaged": {Managed: new("false")}} {
				w := three(t, 6, cluster())
				leaver := w.on("b")
				set.Resource = alone
				w.apply(state.Command{By: "root", SetResource: &set})
				w.apply(state.Command{By: "root", SetResource: &state.SetResource{Resource: stopped, TargetRole: new("Stopped")}})
				w.run(5 * time.Second)
				w.hosts[leaver].leaving = true
				w.apply(state.Command{By: leaver, Leave: &state.Leave{Node: leaver, Reason: "the daemon is stopped"}})
				if w.run(10 * time.Second); w.s.Nodes[leaver].Phase != state.PhaseDown || len(w.fencedNodes()) > 0 {
					t.Errorf("%s %s, %s stopped: %s is %s", alone, how, stopped, leaver, w.s.Nodes[leaver].Phase)
				}
			}
		}
	}
}
