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

// expose takes a node away from the fence device.
func (w *world) expose(node string) {
	c := *w.s.Config.Policy
	c.Resources = slices.Clone(c.Resources)
	others := strings.TrimSpace(strings.ReplaceAll("n1 n2 n3", node, ""))
	c.Resources[0].Params = []policy.NVSet{{ID: "hosts", Pairs: []policy.Pair{{Name: "pcmk_host_list", Value: others}}}}
	w.apply(state.Command{By: "test", SetConfig: &state.SetConfig{Base: w.s.Config.Version, Policy: &c}})
	w.run(10 * time.Second)
}

// prefer has a resource want to go to a node.
func (w *world) prefer(rsc, node string) {
	w.apply(state.Command{By: "test", AddRule: &state.ManualRule{ID: "to-" + node, Resource: rsc, Node: node, Score: "1000"}})
}

// ended are the services that were stopped.
func (w *world) ended() []string {
	return slices.DeleteFunc(w.calls("stop"), func(call string) bool { return strings.HasSuffix(call, " fence") })
}

// after is another node than this one.
func after(node string) string { return map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}[node] }

// Part of a group breaks where nobody could fence the node any more, so it may not start again
// there: all of it goes elsewhere, and not only if all of it broke.
func TestHalfAServiceLeavesANodeThatNobodyCanFence(t *testing.T) {
	for _, part := range []string{"a", "b"} {
		w := three(t, 3, cluster())
		was := w.on("a")
		w.expose(was)
		w.wantRunning("a", "b", "c", "d")
		if w.on("a") != was {
			w.fail("what ran well on %s was moved", was)
		}
		w.breakResource(w.hosts[was], part)
		w.run(30 * time.Second)
		w.wantRunning("a", "b", "c", "d")
		if w.on("a") == was || w.on("a") != w.on("b") {
			w.fail("a runs on %s, b on %s", w.on("a"), w.on("b"))
		}
		if slices.ContainsFunc(w.trace, func(line string) bool { return strings.Contains(line, "location no-fencing-of-") }) {
			w.fail("a reason names a constraint that nobody wrote")
		}
	}
}

// No other node takes the part that broke: the rest runs on, and the decision says what is missing.
func TestHalfAServiceStaysWhereNoOtherNodeTakesMore(t *testing.T) {
	c := cluster()
	for _, node := range []string{"n1", "n2"} {
		c.Constraints = append(c.Constraints, policy.Constraint{Location: &policy.Location{ID: "b-" + node, Resource: "b", Node: node, Score: "-INFINITY"}})
	}
	w := three(t, 3, c)
	w.expose("n3")
	w.breakResource(w.hosts["n3"], "b")
	w.run(30 * time.Second)
	if w.on("a") != "n3" || w.on("b") != "" || len(w.ended()) != 1 {
		w.fail("a runs on %q, b on %q, and stopped were %q", w.on("a"), w.on("b"), w.ended())
	}
	if text := w.blockedText(); !strings.Contains(text, "start b on n3: no fence device can fence n3") {
		w.fail("why b does not run: %s", text)
	}
}

// A service prefers a node that nobody could fence. It would be stopped, started where it was,
// and stopped again.
func TestNothingStopsForANodeWhereItMayNotStart(t *testing.T) {
	for _, rsc := range []string{"g", "d"} {
		w := three(t, 3, cluster())
		to := after(w.on(strings.Replace(rsc, "g", "a", 1)))
		w.expose(to)
		w.prefer(rsc, to)
		w.run(30 * time.Second)
		if stops := w.ended(); len(stops) > 0 {
			w.fail("stopped: %q", stops)
		}
	}
	w := pair(t, 6)
	w.expose("n3")
	w.score("n3", "1000")
	w.run(30 * time.Second)
	if demoted := w.calls("demote"); len(demoted) > 0 {
		w.fail("demoted: %q", demoted)
	}
}

// One instance of a clone may not start. Those that do are enough for what comes after it, and
// for a promotion.
func TestWhatMayNotStartHoldsNothingUp(t *testing.T) {
	c := withPromotable(cluster(), "false")
	c.Resources = append(c.Resources, policy.Resource{ID: "all", Kind: policy.Clone, Children: []policy.Resource{primitive("e")}})
	c.Constraints = append(c.Constraints, policy.Constraint{Order: &policy.Order{ID: "o", First: "all", Then: "c"}})
	c.Resources[0].Params[0].Pairs[0].Value = "n1 n2"
	w := three(t, 3, c)
	w.score("n3", "10")
	w.score("n2", "5")
	w.run(20 * time.Second)
	w.wantRunning("a", "b", "c", "d")
	if w.hosts["n2"].agent.State("p") != fake.Promoted {
		w.fail("promoted: %q", w.calls("promote"))
	}
	text := w.blockedText()
	for _, want := range []string{"start e:2 on n3: no fence device can fence n3", "start p:2 on n3: no fence device can fence n3"} {
		if strings.Count(text, want) != 1 {
			w.fail("why no instance runs on n3: %s", text)
		}
	}
	w.hosts["n2"].agent.Set("p", fake.Stopped)
	w.notice(w.hosts["n2"], "p", 7)
	w.run(20 * time.Second)
	if w.hosts["n2"].agent.State("p") != fake.Promoted {
		w.fail("promoted: %q", w.calls("promote"))
	}
}

// A live migration makes something run on its target. What it leaves may be any node.
func TestAMigrationNeedsToFenceItsTarget(t *testing.T) {
	for _, leaves := range []bool{true, false} {
		c := cluster()
		c.Resources[3] = primitive("d", "allow-migrate", "true")
		w := three(t, 3, c)
		was := w.on("d")
		exposed, want := was, after(was)
		if !leaves {
			exposed, want = after(was), was
		}
		w.expose(exposed)
		w.prefer("d", after(was))
		w.run(30 * time.Second)
		if w.on("d") != want || leaves != (len(w.calls("migrate_to")) == 1) {
			w.fail("%s could not be fenced, and d went from %s to %q", exposed, was, w.on("d"))
		}
	}
}

// Without stickiness, what breaks on an exposed node and starts elsewhere makes others want to go
// there in its place. They may not start there either.
func TestNobodyTakesThePlaceOfWhatHadToGo(t *testing.T) {
	for seed := range uint64(4) {
		c := cluster()
		c.ResourceDefaults = nil
		w := three(t, seed, c)
		was := w.on("c")
		w.expose(was)
		w.breakResource(w.hosts[was], "c")
		w.run(30 * time.Second)
		w.wantRunning("a", "b", "c", "d")
		if stops := w.ended(); len(stops) != 1 {
			w.fail("stopped: %q", stops)
		}
	}
}
