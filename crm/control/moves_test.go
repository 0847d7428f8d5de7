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

// followed is a cluster whose clone ms is promoted on n2. All else is ordered after a task of ms, and
// runs on n3, where nothing but stickiness keeps it.
func followed(t *testing.T, task, notify string) *world {
	c := withPromotable(cluster(), notify)
	c.Resources = append(c.Resources, policy.Resource{
		ID: "one", Kind: policy.Clone, Children: []policy.Resource{primitive("e")},
		Meta: []policy.NVSet{{ID: "one-meta", Pairs: []policy.Pair{{Name: "clone-max", Value: "1"}}}},
	})
	followers := []string{"g", "c", "d", "one"}
	for _, name := range followers {
		c.Constraints = append(c.Constraints, policy.Constraint{Order: &policy.Order{ID: name + "-after", First: "ms", FirstAction: task, Then: name, ThenAction: policy.TaskStart}})
	}
	w := three(t, 1, c)
	w.score("n2", "10")
	for _, name := range followers {
		w.apply(state.Command{By: "test", StartMove: &state.Move{Resource: name, Node: "n3", Until: w.now.Unix() + 3600}})
	}
	w.run(20 * time.Second)
	w.wantOn("n3")
	return w
}

func (w *world) wantOn(node string) {
	w.t.Helper()
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		if on := w.on(name); on != node {
			w.fail("%s is on %q", name, on)
		}
	}
	if left := len(w.s.Settings.Moves) + len(w.s.Nodes[node].Awaited); left > 0 {
		w.fail("%d moves and notes are left", left)
	}
}

// A parameter of a promotable clone changes, and its agent withdraws its scores during the restart. What
// stops is what the first plan says, and all comes back where it was.
func TestWhatStopsForARestartComesBack(t *testing.T) {
	for _, c := range [][2]string{{"start", "false"}, {"promote", "false"}, {"promote", "true"}} {
		w := followed(t, c[0], c[1])
		for _, h := range w.hosts {
			h.agent.Script("p", agents.Start, fake.Answer{Delay: 3 * time.Second})
		}
		before := len(w.calls("stop"))
		w.changeParameter()
		d, err := decide.Decide(w.s, w.now, w.leader, true)
		if err != nil {
			t.Fatal(err)
		}
		var planned []string
		for _, a := range d.Plan.Actions {
			if a.Kind == policy.ResourceAction && a.Task == policy.TaskStop {
				planned = append(planned, a.Node+" "+state.BaseName(a.Resource))
			}
		}
		w.run(time.Second)
		w.apply(state.Command{By: "n2", SetAttribute: &state.SetAttribute{Node: "n2", Name: "master-p", Delete: true}})
		w.run(time.Second)
		for _, node := range []string{"n1", "n2", "n3"} {
			w.score(node, "5")
		}
		w.run(30 * time.Second)
		w.wantOn("n3")
		if stopped := w.calls("stop")[before:]; !slices.Equal(slices.Sorted(slices.Values(stopped)), slices.Sorted(slices.Values(planned))) {
			w.fail("%v: planned were the stops %q, made %q", c, planned, stopped)
		}
		if got := strings.Join(w.calls("promote"), ", "); got != "n2 p, n2 p" {
			w.fail("%v: promoted %q", c, got)
		}
	}
}

// For a while no instance may be promoted, so no plan has the followers' starts.
func TestWhatWaitsForAPromotionComesBack(t *testing.T) {
	w := followed(t, "promote", "false")
	w.score("n2", "-1")
	w.run(10 * time.Second)
	if on := w.on("c"); on != "" {
		w.fail("c still runs on %s", on)
	}
	w.score("n1", "10")
	w.run(20 * time.Second)
	w.wantOn("n3")
}

// The address of a crashed primary has stickiness, and the agents prefer another instance afterwards.
func TestAFailedPrimaryIsNotAwaited(t *testing.T) {
	c := withPromotable(cluster(), "false")
	c.Constraints = []policy.Constraint{
		{Colocation: &policy.Colocation{ID: "with", Resource: "c", With: "ms", WithRole: "Promoted", Score: "INFINITY"}},
		{Order: &policy.Order{ID: "after", First: "ms", FirstAction: policy.TaskPromote, Then: "c", ThenAction: policy.TaskStart}},
	}
	w := three(t, 1, c)
	w.score("n2", "10")
	w.run(20 * time.Second)
	h := w.hosts["n2"]
	h.agent.Script("p", agents.Start, fake.Answer{Delay: 3 * time.Second})
	w.tell(h, h.boot, h.inc, &state.Result{Node: "n2", Incarnation: h.inc, Resource: "p", Record: policy.OpRecord{RC: 9, TransitionID: int64(h.basis["p"])}})
	w.run(time.Second)
	w.score("n2", "5")
	w.score("n3", "10")
	w.run(20 * time.Second)
	if got := strings.Join(w.calls("promote"), ", "); got != "n2 p, n3 p" {
		w.fail("promoted: %q", got)
	}
}

// The agent leaves the best score with the former primary. The role stays where it was moved, through a
// restart too, until one of these happens.
func TestAMovedRoleStays(t *testing.T) {
	for name, c := range map[string]struct {
		then func(*world)
		want string
	}{
		"the scores agree":  {func(w *world) { w.score("n3", "20") }, ""},
		"the agent objects": {func(w *world) { w.score("n3", "-1") }, "n2 p"},
		"it fails": {func(w *world) {
			h := w.hosts["n3"]
			w.tell(h, h.boot, h.inc, &state.Result{Node: "n3", Incarnation: h.inc, Resource: "p", Record: policy.OpRecord{RC: 9, TransitionID: int64(h.basis["p"])}})
		}, "n2 p"},
		"its node is lost": {func(w *world) { w.killHost("n3") }, "n2 p"},
		"a preference": {func(w *world) {
			w.apply(state.Command{By: "test", AddRule: &state.ManualRule{ID: "r", Resource: "ms", Node: "n1", Score: "INFINITY"}})
		}, "n1 p"},
	} {
		w := pair(t, 7)
		w.apply(state.Command{By: "test", StartMove: &state.Move{Resource: "ms", Node: "n3", Until: w.now.Unix() + 30}})
		w.run(time.Minute)
		w.apply(state.Command{By: "test", Restart: &state.Restart{Resource: "ms"}})
		w.run(20 * time.Second)
		if got := strings.Join(w.calls("promote"), ", "); got != "n2 p, n3 p, n3 p" {
			w.fail("promoted: %q", got)
		}
		c.then(w)
		w.run(30 * time.Second)
		if got := strings.Join(w.calls("promote")[3:], ", "); got != c.want || len(w.s.Settings.Moves) > 0 {
			w.fail("%s: promoted %q, with the moves %v", name, got, w.s.Settings.Moves)
		}
	}
}

// A bad parameter lets each promotion fail, until no node is left. Its correction needs no cleanup.
func TestNewParametersForgiveFailedPromotions(t *testing.T) {
	c := withPromotable(cluster(), "false")
	state.FindResource(c, "p").Meta = []policy.NVSet{{ID: "p-meta", Pairs: []policy.Pair{{Name: "migration-threshold", Value: "1"}}}}
	w := three(t, 1, c)
	for _, node := range []string{"n1", "n2", "n3"} {
		w.hosts[node].agent.Script("p", agents.Promote, fake.Answer{Code: agents.ErrGeneric})
		w.score(node, "5")
	}
	w.run(time.Minute)
	if on := w.on("p"); on != "" || len(w.calls("promote")) != 3 {
		w.fail("p runs on %q", on)
	}
	w.changeParameter()
	w.run(time.Minute)
	if promotions := w.calls("promote"); len(promotions) != 4 {
		w.fail("promoted: %q", promotions)
	}
}

// changeParameter gives p a new one.
func (w *world) changeParameter() {
	next := *w.s.Config.Policy
	next.Resources = slices.Clone(next.Resources)
	ms := state.FindResource(&next, "ms")
	ms.Children = slices.Clone(ms.Children)
	ms.Children[0].Params = []policy.NVSet{{ID: "p-params", Pairs: []policy.Pair{{Name: "size", Value: "3"}}}}
	w.apply(state.Command{By: "test", SetConfig: &state.SetConfig{Base: w.s.Config.Version, Policy: &next}})
}

// Without stickiness a resource would return to the node with the fewest. Its move holds it, and yields to any preference.
func TestAMoveHoldsWhatHasNoStickiness(t *testing.T) {
	c := cluster()
	c.ResourceDefaults = nil
	w := three(t, 1, c)
	w.run(20 * time.Second)
	home, crowded := w.on("d"), w.on("a")
	if home == crowded {
		w.fail("d is on the group's node already")
	}
	w.apply(state.Command{By: "test", StartMove: &state.Move{Resource: "d", Node: crowded, Until: w.now.Unix() + 10}})
	w.run(time.Minute)
	if w.on("d") != crowded || !w.s.Settings.Moves["d"].Holds {
		w.fail("d is on %s, with %+v", w.on("d"), w.s.Settings.Moves)
	}
	w.apply(state.Command{By: "test", AddRule: &state.ManualRule{ID: "home", Resource: "d", Node: home, Score: "2"}})
	w.run(20 * time.Second)
	if w.on("d") != home || len(w.s.Settings.Moves) > 0 {
		w.fail("d is on %s, with %+v", w.on("d"), w.s.Settings.Moves)
	}
}
