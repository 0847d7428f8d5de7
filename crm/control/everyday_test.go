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

// Whatever happens to a clone that notifies: its instances are told, one leads again, and then
// there is rest.
func TestNotificationsEndAfterTrouble(t *testing.T) {
	for name, trouble := range map[string]func(w *world){
		"the promoted instance dies": func(w *world) { w.breakResource(w.hosts["n2"], "p") },
		"another one dies":           func(w *world) { w.breakResource(w.hosts["n1"], "p") },
		"the node of the promoted instance is in standby": func(w *world) {
			w.apply(state.Command{By: "test", SetNode: &state.SetNode{Node: "n2", Standby: new(true)}})
		},
		"the node of the promoted instance is lost": func(w *world) { w.killHost("n2") },
	} {
		w := three(t, 8, withPromotable(cluster(), "true"))
		w.score("n2", "10")
		w.score("n3", "5")
		w.run(20 * time.Second)
		trouble(w)
		w.run(2 * time.Minute)
		index := w.index
		w.run(time.Minute)
		if w.index != index {
			w.fail("%s: %d entries in a minute in which nothing happened", name, w.index-index)
		}
		d, err := decide.Decide(w.s, w.now, "n1", true)
		if err != nil || !slices.ContainsFunc(d.Plan.Current, func(p policy.Placement) bool { return p.Role == policy.RolePromoted }) {
			w.fail("%s: nobody leads (%v)", name, err)
		}
	}
}

// monitorFails lets a recurring monitor find that a resource has stopped.
func (w *world) monitorFails(node, name string) {
	h := w.hosts[node]
	h.agent.Set(name, fake.Stopped)
	w.tell(h, h.boot, h.inc, &state.Result{Node: node, Incarnation: h.inc, Resource: name, Record: policy.OpRecord{
		RC: 7, Operation: policy.TaskMonitor, IntervalMS: 10000, TransitionID: w.s.Nodes[node].History[name].Records[name+"_monitor_10000"].TransitionID,
	}})
}

// What a failure has stopped, or what it has emptied, stays so until somebody cleans up, also
// when other things happen meanwhile.
func TestOnFailIsNotForgotten(t *testing.T) {
	for _, onFail := range []string{"stop", "standby"} {
		for name, meanwhile := range map[string]func(w *world, on, other string){
			"nothing":              func(*world, string, string) {},
			"the daemon restarts":  func(w *world, on, _ string) { w.restartDaemon(on) },
			"another service dies": func(w *world, _, other string) { w.breakResource(w.hosts[other], "c") },
			"another one restarts": func(w *world, _, _ string) {
				w.apply(state.Command{By: "test", Restart: &state.Restart{Resource: "a"}})
			},
			"another node is away": func(w *world, _, other string) { w.killHost(other) },
		} {
			c := cluster()
			state.FindResource(c, "d").Operations.List[0].Attributes = []policy.Pair{{Name: "on-fail", Value: onFail}}
			w := three(t, 9, c)
			on := w.on("d")
			other := map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}[on]
			w.monitorFails(on, "d")
			w.run(10 * time.Second)
			meanwhile(w, on, other)
			w.run(time.Minute)
			if is := w.on("d"); onFail == "stop" && is != "" || onFail == "standby" && (is == "" || is == on) {
				w.fail("on-fail=%s, %s: d is on %q", onFail, name, is)
			}
			if d, err := decide.Decide(w.s, w.now, "n1", true); onFail == "standby" && (err != nil || slices.ContainsFunc(d.Plan.Current, func(p policy.Placement) bool { return p.Node == on && p.Role != policy.RoleStopped })) {
				w.fail("%s: %s is not empty: %v, %v", name, on, d.Plan.Current, err)
			}
			w.apply(state.Command{By: "test", Cleanup: &state.Cleanup{Resource: "d", Look: true}})
			w.run(20 * time.Second)
			w.wantRunning("d")
		}
	}
}

// A group stays where it is when one of its members has crashed, the first, the last, or both.
func TestACrashMovesNoGroup(t *testing.T) {
	for _, crashed := range [][]string{{"x"}, {"y"}, {"x", "y"}} {
		c := cluster()
		c.Resources = append(c.Resources, policy.Resource{ID: "h", Kind: policy.Group, Children: []policy.Resource{primitive("x"), primitive("y")}})
		c.ResourceDefaults = []policy.NVSet{{ID: "stay", Pairs: []policy.Pair{{Name: "resource-stickiness", Value: "100"}}}}
		w := three(t, 10, c)
		for _, to := range []string{"n1", "n2", "n3"} {
			if w.on("x") != to {
				w.apply(state.Command{By: "test", StartMove: &state.Move{Resource: "h", Node: to, Until: w.now.Add(time.Hour).Unix()}})
				w.run(20 * time.Second)
			}
			for _, name := range crashed {
				w.breakResource(w.hosts[to], name)
			}
			w.run(20 * time.Second)
			if x, y := w.on("x"), w.on("y"); x != to || y != to {
				w.fail("after a crash of %s on %s the group is on %q and %q", strings.Join(crashed, " and "), to, x, y)
			}
		}
	}
}

// Somebody writes a default timeout of 50 ms for 50 s, and takes it back when everything has
// failed: all of it runs again, without a clean-up.
func TestATimeoutThatIsTakenBack(t *testing.T) {
	c := cluster()
	for _, n := range []string{"a", "b", "c", "d"} {
		state.FindResource(c, n).Operations.List[0].Attributes = nil
	}
	w := newWorld(t, 12, c, "n1", "n2", "n3")
	w.nature = func(a *fake.Agent) {
		for _, rsc := range []string{"a", "b", "c", "d"} {
			a.Always(rsc, agents.Start, fake.Answer{Delay: 200 * time.Millisecond})
		}
	}
	for _, h := range w.hosts {
		w.nature(h.agent)
	}
	w.run(20 * time.Second)
	w.wantRunning("a", "b", "c", "d")
	for _, timeout := range []string{"50ms", "50s"} {
		next := *w.s.Config.Policy
		next.OpDefaults = []policy.NVSet{{ID: "ops", Pairs: []policy.Pair{{Name: "timeout", Value: timeout}}}}
		set := &state.SetConfig{Base: w.s.Config.Version, Policy: &next}
		set.Part(w.s)
		w.apply(state.Command{By: "test", SetConfig: set})
		for _, rsc := range []string{"a", "c", "d"} {
			if on := w.on(rsc); on != "" {
				w.breakResource(w.hosts[on], rsc)
			}
		}
		w.run(30 * time.Second)
		if timeout == "50ms" && w.on("a")+w.on("c")+w.on("d") != "" {
			w.fail("something runs that nobody can start within 50 ms")
		}
	}
	w.wantRunning("a", "b", "c", "d")
}
