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

// A device that has never answered protects nobody, however long it takes to say no.
func TestNothingProtectedStartsWhileADeviceIsTried(t *testing.T) {
	for _, takes := range []time.Duration{0, 8 * time.Second, fake.Forever} {
		w := newWorld(t, 3, cluster(), "n1", "n2", "n3")
		w.nature = func(a *fake.Agent) {
			a.Always("fence", agents.Start, fake.Answer{Delay: takes, Code: agents.ErrGeneric, Reason: "no daemon answers"})
		}
		for _, h := range w.hosts {
			w.nature(h.agent)
		}
		w.run(2 * time.Minute)
		if text := strings.Join(w.trace, "\n"); strings.Contains(text, ": start a ->") || strings.Contains(text, ": start c ->") {
			w.fail("something protected has started")
		}
		if text := w.blockedText(); !strings.Contains(text, "start a on n") || !strings.Contains(text, "no fence device for n") {
			w.fail("the decision does not say why:\n%s", text)
		}
		w.nature = nil
		for _, h := range w.hosts {
			h.agent.Behave()
		}
		w.apply(state.Command{By: "test", Cleanup: &state.Cleanup{}})
		w.run(20 * time.Second)
		w.wantRunning("a", "b", "c", "d")
	}
}

// firstPlan is the decision on a configuration for three nodes that have nothing yet.
func firstPlan(t *testing.T, c *policy.Config) *decide.Decision {
	t.Helper()
	w := newWorld(t, 1, &policy.Config{}, "n1", "n2", "n3")
	w.run(5 * time.Second)
	s := *w.s
	s.Config.Policy = c
	d, err := decide.Decide(&s, w.now, w.leader, true)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// The first plan of a cluster is what happens then: services start after the device.
func TestServicesComeAfterTheDeviceThatTheirPlanStarts(t *testing.T) {
	c := cluster()
	slices.Reverse(c.Resources) // the device is the last one
	d := firstPlan(t, c)
	device := place(d, "fence_start_0")
	for _, rsc := range []string{"a", "b", "c", "d"} {
		if at := place(d, rsc+"_start_0"); device < 0 || at < device {
			t.Errorf("%s starts at %d, the device at %d", rsc, at, device)
		}
	}
	if len(d.Gated) > 0 {
		t.Errorf("held back: %+v", d.Gated)
	}
	known := map[string]bool{}
	for _, a := range d.Plan.Actions {
		for _, id := range a.After {
			if !known[id] && place(d, id) >= 0 {
				t.Errorf("%s comes before %s, which it waits for", a.ID, id)
			}
		}
		known[a.ID] = true
	}
}

// What nobody will ever protect is not promised.
func TestNoPlanPromisesWhatNoDeviceProtects(t *testing.T) {
	other := device("fence")
	other.Params[0].Pairs[0].Value = "n9"
	circular := cluster()
	circular.Constraints = []policy.Constraint{{Order: &policy.Order{ID: "odd", First: "c", Then: "fence"}}}
	for what, c := range map[string]*policy.Config{
		"a device for other nodes":            {Resources: []policy.Resource{other, primitive("c")}},
		"a device that waits for the service": circular,
	} {
		d := firstPlan(t, c)
		if !slices.ContainsFunc(d.Gated, func(b policy.Blocked) bool { return b.Resource == "c" && b.Task == policy.TaskStart }) {
			t.Errorf("%s: c is not held back: %+v", what, d.Gated)
		}
	}
}

// The device ran on the node that is lost. It starts elsewhere while that node is being
// fenced, so that nobody waits for it afterwards.
func TestADeviceIsBackBeforeItIsNeeded(t *testing.T) {
	w := three(t, 2, cluster())
	lost := w.on("fence")
	from := len(w.trace)
	w.killHost(lost)
	w.run(20 * time.Second)
	text := strings.Join(w.trace[from:], "\n")
	device, receipt := strings.Index(text, "start fence -> ok"), strings.Index(text, `"receipt"`)
	if device < 0 || receipt < 0 || device > receipt {
		w.fail("the device was back at %d, and the receipt there at %d", device, receipt)
	}
}

// One node without a fence device keeps nothing down that may run elsewhere.
func TestANodeThatNobodyCanFenceIsAvoided(t *testing.T) {
	c := cluster()
	c.Resources[0].Params = []policy.NVSet{{ID: "hosts", Pairs: []policy.Pair{{Name: "pcmk_host_list", Value: "n1 n2"}}}}
	c.Constraints = append(c.Constraints,
		policy.Constraint{Location: &policy.Location{ID: "g-n3", Resource: "g", Node: "n3", Score: "100"}},
		policy.Constraint{Location: &policy.Location{ID: "c-n1", Resource: "c", Node: "n1", Score: "-INFINITY"}},
		policy.Constraint{Location: &policy.Location{ID: "c-n2", Resource: "c", Node: "n2", Score: "-INFINITY"}})
	w := three(t, 3, c)
	w.wantRunning("a", "b", "d")
	for _, rsc := range []string{"a", "b", "d"} {
		if w.on(rsc) == "n3" {
			w.fail("%s runs on n3, which nobody could fence", rsc)
		}
	}
	if w.on("c") != "" {
		w.fail("c runs on %s", w.on("c"))
	}
	if text := w.blockedText(); !strings.Contains(text, "no fence device can fence n3") {
		w.fail("why c does not run: %s", text)
	}
}

// Where no node that could be fenced would take it, the decision stays as it was.
func TestNoOtherNodeWouldDo(t *testing.T) {
	c := cluster()
	c.Resources[0].Params = []policy.NVSet{{ID: "hosts", Pairs: []policy.Pair{{Name: "pcmk_host_list", Value: "n1"}}}}
	c.Constraints = append(c.Constraints,
		policy.Constraint{Location: &policy.Location{ID: "c-n2", Resource: "c", Node: "n2", Score: "100"}},
		policy.Constraint{Location: &policy.Location{ID: "c-n1", Resource: "c", Node: "n1", Score: "-INFINITY"}})
	w := three(t, 3, c)
	if text := w.blockedText(); !strings.Contains(text, "start c on n2: no fence device can fence n2") {
		w.fail("why c does not run: %s", text)
	}
	w.wantRunning("a", "b", "d")
}

// Services leave a node in a cluster without stickiness. The fence device does not take their place.
func TestAWorkingDeviceStaysWhereItIs(t *testing.T) {
	c := cluster()
	c.ResourceDefaults = nil
	w := newWorld(t, 9, c, "n1", "n2")
	w.run(20 * time.Second)
	home := w.on("fence")
	other := map[string]string{"n1": "n2", "n2": "n1"}[home]
	for _, name := range []string{"g", "c", "d"} {
		w.apply(state.Command{By: "test", AddRule: &state.ManualRule{ID: "ban-" + name, Resource: name, Node: other, Score: "-INFINITY"}})
	}
	w.run(20 * time.Second)
	if w.wantRunning("a", "b", "c", "d"); w.on("fence") != home {
		w.fail("the device went from %s to %q", home, w.on("fence"))
	}
}

// place is the position in the plan of the first action whose id has a prefix, or -1.
func place(d *Decision, id string) int {
	return slices.IndexFunc(d.Plan.Actions, func(a policy.Action) bool { return strings.HasPrefix(a.ID, id) })
}
