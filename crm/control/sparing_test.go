package control

import (
	"maps"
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

// fencedNodes lists the fenced nodes, in order.
func (w *world) fencedNodes() (nodes []string) {
	for _, f := range w.s.FenceLog {
		if f.OK {
			nodes = append(nodes, f.Target)
		}
	}
	return nodes
}

// stubborn lets a resource's operation fail on every node, also after a boot.
func (w *world) stubborn(rsc string, actions ...agents.Action) {
	w.nature = func(a *fake.Agent) {
		for _, action := range actions {
			a.Always(rsc, action, fake.Answer{Code: agents.ErrGeneric, Reason: "no such address"})
		}
	}
	for _, h := range w.hosts {
		w.nature(h.agent)
	}
}

// spoken is what the controllers have told.
func (w *world) spoken() string {
	return strings.Join(slices.DeleteFunc(slices.Clone(w.trace), func(line string) bool { return !strings.Contains(line, " says: ") }), "\n")
}

func (w *world) blockedText() string {
	w.t.Helper()
	d, err := decide.Decide(w.s, w.now, w.leader, true)
	if err != nil {
		w.t.Fatal(err)
	}
	var out []string
	for _, b := range slices.Concat(d.Plan.Blocked, d.Gated) {
		out = append(out, b.Task+" "+b.Resource+" on "+b.Node+": "+reasons(b.Reasons))
	}
	return strings.Join(out, "\n")
}

// A resource that nothing can be done with, on any node: its probe finds a failure, its
// stop fails. That costs one machine, once, and no other service more than a move.
func TestAMistakeCostsOneMachine(t *testing.T) {
	c := cluster()
	w := three(t, 5, c)
	w.stubborn("typo", agents.Monitor, agents.Stop)
	next := *c
	next.Resources = append(slices.Clone(c.Resources), primitive("typo"))
	w.apply(state.Command{By: "test", SetConfig: &state.SetConfig{Base: 1, Policy: &next}})
	w.run(10 * time.Minute)
	if fencedNodes := w.fencedNodes(); len(fencedNodes) != 1 {
		w.fail("fenced: %v", fencedNodes)
	}
	w.wantRunning("a", "b", "c", "d")
	text := w.blockedText()
	for _, want := range []string{"stop typo on n", "fencing node " + w.fencedNodes()[0] + " for typo did not help", "'crm resource cleanup typo'", "'crm node fence n"} {
		if !strings.Contains(text, want) {
			w.fail("the decision does not say %q:\n%s", want, text)
		}
	}
	d, err := decide.Decide(w.s, w.now.Add(48*time.Hour), w.leader, true)
	if err != nil {
		t.Fatal(err)
	}
	if i := slices.IndexFunc(d.Plan.Actions, func(a policy.Action) bool { return a.Kind == policy.FenceAction }); i >= 0 {
		w.fail("time alone has another one fenced: %+v", d.Plan.Actions[i])
	}
}

// cannotStop moves a resource away from where it is, and its stop fails there in this
// boot.
func (w *world) cannotStop(rsc string) (node string) {
	w.t.Helper()
	node = w.on(rsc)
	w.hosts[node].agent.Always(rsc, agents.Stop, fake.Answer{Code: agents.ErrGeneric, Reason: "device busy"})
	ban := state.ManualRule{ID: "ban-" + rsc, Resource: rsc, Node: node, Score: "-INFINITY"}
	w.apply(state.Command{By: "test", AddRule: &ban})
	return node
}

// The other side of the limits: what may still write to a shared disk is ended, at once and
// once, and the service goes on elsewhere.
func TestARealFailedStopIsStillFenced(t *testing.T) {
	w := three(t, 5, cluster())
	where := w.cannotStop("d")
	w.run(time.Minute)
	if fencedNodes := w.fencedNodes(); !slices.Equal(fencedNodes, []string{where}) {
		w.fail("fenced: %v, want %s", fencedNodes, where)
	}
	w.wantRunning("a", "b", "c", "d")
	if on := w.on("d"); on == where {
		w.fail("d is on %s", on)
	}
	w.run(time.Hour)
	if fencedNodes := w.fencedNodes(); len(fencedNodes) != 1 {
		w.fail("fenced: %v", fencedNodes)
	}
}

// An agent that refuses a stop for its set-up costs no machine on which other services run.
func TestARefusedStopInterruptsNothingElse(t *testing.T) {
	for name, c := range map[string]struct {
		code                      agents.Code
		onFail                    string
		alone, fenced             bool
		follows, standby, restart bool
	}{
		"not installed":         {code: agents.ErrInstalled},
		"not configured":        {code: agents.ErrConfigured},
		"a real failure":        {code: agents.ErrGeneric, fenced: true},
		"fencing is asked for":  {code: agents.ErrInstalled, onFail: "fence", fenced: true},
		"it follows the others": {code: agents.ErrInstalled, follows: true},
		"the others restart":    {code: agents.ErrInstalled, restart: true},
		"in standby":            {code: agents.ErrInstalled, standby: true},
		"nothing else runs":     {code: agents.ErrInstalled, alone: true, fenced: true},
	} {
		t.Run(name, func(t *testing.T) {
			config := cluster()
			if c.onFail != "" {
				config.Resources[3].Operations.List = append(config.Resources[3].Operations.List, policy.Op{Name: "stop", Interval: "0", Attributes: []policy.Pair{{Name: "on-fail", Value: c.onFail}}})
			}
			for _, rsc := range []string{"g", "c", "d"} {
				node := map[bool]string{true: "n2", false: "n1"}[c.alone && rsc != "d"]
				config.Constraints = append(config.Constraints, policy.Constraint{Location: &policy.Location{ID: "at-" + rsc, Resource: rsc, Node: node, Score: "500"}})
			}
			for _, with := range map[bool][]string{true: {"g", "c"}}[c.follows] {
				config.Constraints = append(config.Constraints, policy.Constraint{Colocation: &policy.Colocation{ID: "with-" + with, Resource: "d", With: with, Score: "100"}})
			}
			w := three(t, 5, config)
			w.hosts["n1"].agent.Always("d", agents.Stop, fake.Answer{Code: c.code})
			w.apply(state.Command{By: "test", AddRule: &state.ManualRule{ID: "ban", Resource: "d", Node: "n1", Score: "-INFINITY"}})
			w.run(10 * time.Second)
			for _, role := range map[bool][]string{true: {"Stopped", "Started"}}[c.restart] {
				for _, name := range []string{"g", "c"} {
					w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: name, TargetRole: &role}})
				}
				w.run(10 * time.Second)
			}
			if c.standby {
				w.apply(state.Command{By: "test", SetNode: &state.SetNode{Node: "n1", Standby: &c.standby}})
			}
			w.run(time.Minute)
			if fenced := w.fencedNodes(); (len(fenced) > 0) != c.fenced {
				w.fail("fenced: %v", fenced)
			}
			w.wantRunning("a", "b", "c", "d")
			if text := w.blockedText(); !c.fenced && (w.on("d") != "n1" || !strings.Contains(text, "the agent refused the stop")) {
				w.fail("d is on %s:\n%s", w.on("d"), text)
			}
		})
	}
}

// While a machine is away another one is not fenced for a resource. It is blocked there,
// all else on the node goes on, and the fencing follows when the machine is back.
func TestNoSecondMachineForAFailedStop(t *testing.T) {
	for _, lost := range []bool{true, false} {
		w := three(t, 6, cluster())
		where := w.on("d")
		away := "n1"
		if where == away {
			away = "n2"
		}
		h := w.hosts[away]
		if h.leaving = true; lost {
			w.killHost(away)
			w.run(time.Minute) // it boots and does not join
		} else {
			w.apply(state.Command{By: away, Leave: &state.Leave{Node: away, Reason: "memory is added"}})
			w.run(20 * time.Second)
			w.killHost(away)
			w.run(20 * time.Second)
		}
		before := len(w.fencedNodes())
		w.cannotStop("d")
		w.run(5 * time.Minute)
		if fencedNodes := w.fencedNodes(); len(fencedNodes) != before {
			w.fail("fenced: %v, while %s was away", fencedNodes, away)
		}
		w.wantRunning("a", "b", "c", "d")
		w.breakResource(w.hosts[w.on("c")], "c")
		w.run(30 * time.Second)
		w.wantRunning("c")
		want := map[bool]string{true: "node " + away + " was lost or fenced and has not rejoined", false: "the node is needed for quorum"}[lost]
		if !strings.Contains(w.spoken(), want) {
			w.fail("the log does not say %q but\n%s", want, w.spoken())
		}
		h.leaving = false
		w.bootHost(away)
		w.run(2 * time.Minute)
		if fencedNodes := w.fencedNodes(); len(fencedNodes) != before+1 || fencedNodes[before] != where {
			w.fail("fenced: %v, want %s as the last one", fencedNodes, where)
		}
		w.wantRunning("a", "b", "c", "d")
	}
}

// The instances of a clone are one cause. After a person has cleaned it up, another node
// may be fenced for it.
func TestACloneCostsOneMachineUntilItIsCleanedUp(t *testing.T) {
	c := cluster()
	c.Resources = append(c.Resources, policy.Resource{ID: "all", Kind: policy.Clone, Children: []policy.Resource{primitive("e")}})
	w := three(t, 7, c)
	w.stubborn("e", agents.Stop)
	stopped := "Stopped"
	w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "all", TargetRole: &stopped}})
	w.run(10 * time.Minute)
	first := w.fencedNodes()
	if len(first) != 1 {
		w.fail("fenced: %v", first)
	}
	w.apply(state.Command{By: "test", Cleanup: &state.Cleanup{Resource: "e"}})
	w.run(10 * time.Minute)
	if fencedNodes := w.fencedNodes(); len(fencedNodes) != 2 || fencedNodes[1] == first[0] {
		w.fail("fenced: %v", fencedNodes)
	}
	w.wantRunning("a", "b", "c", "d")
}

// An agent that fails at everything, for something that never ran: no machine is fenced,
// and the resource starts nowhere, for it may have been started by somebody else.
func TestNoMachineForWhatNeverRan(t *testing.T) {
	w := three(t, 8, cluster())
	for _, never := range []bool{true, false} {
		s := withFailedStop(w.s, "d", "n1", never)
		d, err := decide.Decide(s, w.now, w.leader, true)
		if err != nil {
			t.Fatal(err)
		}
		fenced := slices.ContainsFunc(d.Plan.Actions, func(a policy.Action) bool { return a.Kind == policy.FenceAction })
		starts := slices.ContainsFunc(d.Plan.Actions, func(a policy.Action) bool { return a.Task == policy.TaskStart && a.Resource == "d" })
		if fenced == never || starts == never {
			t.Errorf("never ran: %v; fenced: %v, started elsewhere: %v", never, fenced, starts)
		}
	}
}

// withFailedStop is a state in which a resource could not be stopped on a node.
func withFailedStop(from *state.State, rsc, node string, never bool) *state.State {
	s, n := *from, *from.Nodes[node]
	failed := policy.OpRecord{
		ID: rsc + "_last_0", Key: rsc + "_stop_0", Operation: policy.TaskStop, RC: 1, Status: policy.OpError, NeverRan: never,
		TransitionID: 9, CallID: 9, MagicOK: true, Decider: "holdfast",
	}
	n.History = maps.Clone(n.History)
	n.History[rsc] = &state.ResourceHistory{Class: "ocf", Provider: "test", Type: "fake", Records: map[string]policy.OpRecord{failed.ID: failed}}
	s.Nodes = maps.Clone(s.Nodes)
	s.Nodes[node] = &n
	return &s
}

// Several nodes could be fenced: it is the one that costs the fewest services.
func TestTheEmptiestNodeIsFencedFirst(t *testing.T) {
	c := cluster()
	c.Resources = append(c.Resources, policy.Resource{ID: "all", Kind: policy.Clone, Children: []policy.Resource{primitive("e")}})
	w := three(t, 7, c)
	full := w.on("a") // and b
	s := w.s
	for _, node := range []string{"n1", "n2", "n3"} {
		s = withFailedStop(s, "e", node, false)
	}
	for _, dc := range []string{"n1", "n2", "n3"} {
		d, err := decide.Decide(s, w.now, dc, true)
		if err != nil {
			t.Fatal(err)
		}
		var fenced []string
		for _, a := range d.Plan.Actions {
			if a.Kind == policy.FenceAction {
				fenced = append(fenced, a.Node)
			}
		}
		if len(fenced) != 1 || fenced[0] == full || fenced[0] == dc {
			t.Errorf("%s leads, %s has most to lose, and fenced is %v", dc, full, fenced)
		}
	}
}

// A wrong parameter fails the first start of a new resource, and then its stop. One that has worked costs the node.
func TestATypoThatFailsStartAndStopCostsNoMachine(t *testing.T) {
	for hasRun, want := range map[bool]int{false: 0, true: 1} {
		c := cluster()
		w := three(t, 5, c)
		fails := func() {
			for _, h := range w.hosts {
				h.agent.Always("typo", agents.Start, fake.Answer{Code: agents.ErrGeneric})
				if !hasRun || h.name != w.on("typo") {
					h.agent.Always("typo", agents.Stop, fake.Answer{Code: agents.ErrGeneric})
				}
			}
		}
		if !hasRun {
			fails()
		}
		next := *c
		typo := primitive("typo")
		typo.Class, typo.Provider = "ocf", "site"
		next.Resources = append(slices.Clone(c.Resources), typo)
		set := &state.SetConfig{Base: 1, Policy: &next}
		set.Part(w.s)
		w.apply(state.Command{By: "test", SetConfig: set})
		w.run(2 * time.Minute)
		if hasRun {
			fails()
			w.apply(state.Command{By: "test", AddRule: &state.ManualRule{ID: "ban", Resource: "typo", Node: w.on("typo"), Score: "-INFINITY"}})
			w.run(2 * time.Minute)
		}
		if fenced := w.fencedNodes(); len(fenced) != want || !hasRun && !strings.Contains(w.blockedText(), "never started with these parameters") {
			w.fail("it has run %t: fenced %v; %s", hasRun, fenced, w.blockedText())
		}
		w.wantRunning("a", "b", "c", "d")
	}
}
