package control

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// moveByHand takes the group from its node to another one.
func (w *world) moveByHand(from, to string) {
	for _, rsc := range []string{"a", "b"} {
		w.hosts[from].agent.Set(rsc, fake.Stopped)
		w.hosts[to].agent.Set(rsc, fake.Started)
	}
}

func (w *world) setMaintenance(node string, on bool) {
	w.apply(state.Command{By: "test", SetNode: &state.SetNode{Node: node, Maintenance: &on}})
}

// shutDown lets a node leave, and switches it off.
func (w *world) shutDown(node string) {
	w.hosts[node].leaving = true
	w.apply(state.Command{By: "test", Leave: &state.Leave{Node: node}})
	w.run(5 * time.Second)
	if w.s.Nodes[node].Phase != state.PhaseDown {
		w.fail("%s has not left", node)
	}
	w.killHost(node)
	w.hosts[node].leaving = false
}

// othersThan are the two other nodes.
func othersThan(node string) []string {
	return slices.DeleteFunc([]string{"n1", "n2", "n3"}, func(n string) bool { return n == node })
}

// A group is moved by hand off a node in maintenance. However the cluster comes into charge again,
// the group stays where the person put it. The world itself checks that nothing runs twice.
func TestWhatWasMovedByHandIsFound(t *testing.T) {
	for road, take := range map[string]func(w *world, node string){
		"the node is fenced":    func(w *world, node string) { w.killHost(node) },
		"the node resets":       func(w *world, node string) { w.killHost(node); w.bootHost(node) },
		"the node reboots":      func(w *world, node string) { w.shutDown(node); w.bootHost(node) },
		"the leader is new too": func(w *world, node string) { w.restartDaemon(w.leader); w.killHost(node) },
		"the node is removed": func(w *world, node string) {
			w.shutDown(node)
			w.apply(state.Command{By: "test", Forget: &state.Forget{Node: node}})
		},
	} {
		t.Run(road, func(t *testing.T) {
			for i := range 2 {
				w := three(t, 3, cluster())
				from := w.on("a")
				to := othersThan(from)[i]
				w.setMaintenance(from, true)
				w.run(5 * time.Second)
				w.moveByHand(from, to)
				take(w, from)
				w.run(time.Minute)
				if w.on("a") != to || w.on("b") != to || !w.s.Nodes[to].MayRun("a") || len(w.s.Nodes[to].Failures) > 0 {
					w.fail("moved to %s: a is on %q, b on %q, failures: %v", to, w.on("a"), w.on("b"), w.s.Nodes[to].Failures)
				}
				if w.s.Unwatched["a"] {
					w.fail("a still counts as unwatched")
				}
			}
		})
	}
}

// The same holds when the resource or the whole cluster was left alone, and that ends while no
// controller is at work.
func TestEachWayOfLeavingAloneEndsWithProbes(t *testing.T) {
	word := map[bool]string{true: "true", false: "false"}
	for way, set := range map[string]func(on bool) state.Command{
		"cluster": func(on bool) state.Command { return state.Command{SetCluster: &state.SetCluster{Maintenance: &on}} },
		"resource": func(on bool) state.Command {
			return state.Command{SetResource: &state.SetResource{Resource: "g", Maintenance: new(word[on])}}
		},
		"unmanaged": func(on bool) state.Command {
			return state.Command{SetResource: &state.SetResource{Resource: "g", Managed: new(word[!on])}}
		},
	} {
		w := three(t, 4, cluster())
		from := w.on("a")
		to := othersThan(from)[1]
		w.apply(set(true))
		w.run(5 * time.Second)
		w.moveByHand(from, to)
		w.restartDaemon(w.leader)
		w.apply(set(false))
		w.run(time.Minute)
		if !w.s.Nodes[to].MayRun("a") || w.on("a") != to || w.s.Nodes[from].MayRun("a") || len(w.s.Unwatched) > 0 {
			w.fail("%s: moved to %s, and a is on %q; unwatched: %v", way, to, w.on("a"), w.s.Unwatched)
		}
	}
}

// The daemon of the node to which a group was moved ends, and its machine stays up.
func TestALeavingNodeIsProbedForWhatWasMoved(t *testing.T) {
	w := three(t, 3, cluster())
	from := w.on("a")
	to := othersThan(from)[0]
	w.setMaintenance(from, true)
	w.run(5 * time.Second)
	w.moveByHand(from, to)
	w.hosts[to].leaving = true
	w.apply(state.Command{By: "test", Leave: &state.Leave{Node: to}})
	w.run(10 * time.Second)
	w.setMaintenance(from, false)
	w.breakResource(w.hosts[from], "a")
	w.run(time.Minute)
	if n := w.s.Nodes[to]; n.Phase != state.PhaseDown || !slices.Contains(n.Kept, state.Kept{Resource: "a"}) {
		w.fail("%s is %s and keeps %v", to, n.Phase, n.Kept)
	}
}

// A stopped resource is started by hand, and its node reports that. Then the cluster is to start it.
func TestAReportedCopyIsProbedBeforeAStart(t *testing.T) {
	for _, node := range []string{"n1", "n2", "n3"} {
		w := three(t, 5, cluster())
		w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "c", TargetRole: new("Stopped")}})
		w.run(10 * time.Second)
		w.hosts[node].agent.Set("c", fake.Started)
		w.apply(state.Command{By: node, SetAttribute: &state.SetAttribute{Node: node, Name: fault.StraysAttribute, Value: "c kill it\nd kill it"}})
		w.run(10 * time.Second)
		if w.on("c") != node {
			w.fail("the copy on %s was stopped", node)
		}
		w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "c", TargetRole: new("")}})
		w.breakResource(w.hosts[w.on("d")], "d") // the report about d is out of date, and must not hold it for ever
		w.run(time.Minute)
		if w.wantRunning("d"); w.on("c") != node || !w.s.Nodes[node].MayRun("c") {
			w.fail("c is on %q, not on %s", w.on("c"), node)
		}
	}
}

func TestThePlanForLosingANodeInMaintenanceIsWhatHappens(t *testing.T) {
	w := three(t, 3, cluster())
	node := w.on("a")
	w.setMaintenance(node, true)
	w.run(5 * time.Second)
	data, err := (&state.Command{Lost: &state.Lost{Node: node, Boot: 1}}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	lost, _ := state.Apply(w.s, state.Entry{Index: w.index + 1, Term: w.term, Data: data})
	steps, err := decide.Foresee(lost, w.now, othersThan(node)[0], true)
	if err != nil {
		t.Fatal(err)
	}
	w.killHost(node)
	w.run(time.Minute)
	w.wantRunning("a", "b", "c", "d")
	for _, p := range steps[len(steps)-1].Plan.Placement {
		if p.Resource != "fence" && (p.Role != policy.RoleStarted || p.Node != w.on(p.Resource)) {
			t.Errorf("planned: %s %s on %q; it is on %s", p.Resource, p.Role, p.Node, w.on(p.Resource))
		}
	}
}

// The old node answers first, and for a moment the resource seems to run nowhere.
func TestWhatFollowsAMovedResourceWaitsForAllProbes(t *testing.T) {
	c := cluster()
	c.Constraints = append(c.Constraints, thenStart("d", "c"))
	w := three(t, 3, c)
	from, on := w.on("d"), "true"
	to := othersThan(from)[0]
	w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "d", Maintenance: &on}})
	w.run(5 * time.Second)
	w.hosts[from].agent.Set("d", fake.Stopped)
	w.hosts[to].agent.Set("d", fake.Started)
	w.hosts[to].agent.Script("d", agents.Monitor, fake.Answer{Delay: 2 * time.Second})
	stops := len(w.calls("stop c"))
	ops, err := Survey(w.s, w.now, w.leader, func(resource, _ string) bool { return resource == "d" })
	if err != nil {
		t.Fatal(err)
	}
	w.apply(state.Command{By: "test", Begin: &state.Begin{Seen: w.s.Index, Ops: ops}})
	w.run(10 * time.Second)
	if len(w.calls("stop c")) > stops || !w.s.Nodes[to].MayRun("d") {
		w.fail("c was stopped, or d was not found on %s", to)
	}
}
