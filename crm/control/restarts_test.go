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

// change gives resources other parameters, all at once.
func (w *world) change(value string, names ...string) {
	c := *w.s.Config.Policy
	c.Resources = slices.Clone(c.Resources)
	for i := range c.Resources {
		for _, r := range append(slices.Clone(c.Resources[i].Children), c.Resources[i]) {
			if slices.Contains(names, r.ID) {
				r.Params = append(slices.Clone(r.Params), policy.NVSet{ID: r.ID + value, Pairs: []policy.Pair{{Name: value, Value: value}}})
			}
			if r.ID == c.Resources[i].ID {
				r.Children = c.Resources[i].Children
				c.Resources[i] = r
				continue
			}
			c.Resources[i].Children = slices.Clone(c.Resources[i].Children)
			at := slices.IndexFunc(c.Resources[i].Children, func(x policy.Resource) bool { return x.ID == r.ID })
			c.Resources[i].Children[at] = r
		}
	}
	w.apply(state.Command{By: "test", SetConfig: &state.SetConfig{Base: w.s.Config.Version, Policy: &c}})
}

// A fence device gets a wrong password, and with it come changes of services, or a reason to
// move: nothing could begin again, so all runs on until the password is right.
func TestAWrongPasswordStopsNoService(t *testing.T) {
	w := three(t, 3, cluster())
	for _, h := range w.hosts {
		h.agent.Always("fence", agents.Start, fake.Answer{Code: agents.ErrGeneric, Reason: "wrong password"})
	}
	w.change("wrong", "fence", "a", "d")
	w.run(20 * time.Second)
	w.prefer("c", after(w.on("c")))
	w.run(20 * time.Second)
	if stops := w.ended(); len(stops) > 0 {
		w.fail("stopped: %q", stops)
	}
	if text := w.blockedText(); !strings.Contains(text, "stop d on n1: the resource is left running unchanged") {
		w.fail("why d does not restart: %s", text)
	}
	for _, h := range w.hosts {
		h.agent.Behave()
	}
	w.change("right", "fence")
	w.run(20 * time.Second)
	w.wantRunning("a", "b", "c", "d")
	stops := w.ended()
	if slices.Sort(stops); !slices.Equal(stops, []string{"n1 d", "n2 a", "n2 b", "n3 c"}) {
		w.fail("stopped: %q", stops)
	}
}

// What fails or is not wanted any more stops also where nothing could start again, and so does
// what stands on it.
func TestWhatHasToStopDoesSo(t *testing.T) {
	for what, c := range map[string]struct {
		do   func(w *world)
		want []string
	}{
		"it fails": {func(w *world) { w.breakResource(w.hosts["n2"], "a") }, []string{"n2 b", "n2 a"}},
		"a person stops it": {func(w *world) {
			w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "d", TargetRole: new("Stopped")}})
		}, []string{"n1 d"}},
		"its node empties": {func(w *world) {
			w.apply(state.Command{By: "test", SetNode: &state.SetNode{Node: "n3", Standby: new(true)}})
		}, []string{"n3 c"}},
	} {
		t.Run(what, func(t *testing.T) {
			w := three(t, 3, cluster())
			for _, h := range w.hosts {
				h.agent.Always("fence", agents.Start, fake.Answer{Code: agents.ErrGeneric, Reason: "wrong password"})
			}
			w.change("wrong", "fence", "b")
			w.run(20 * time.Second)
			c.do(w)
			w.run(20 * time.Second)
			if stops := w.ended(); !slices.Equal(stops, c.want) {
				w.fail("stopped: %q, want %q", stops, c.want)
			}
		})
	}
}

// Before anything happens, the plan says in which order it will, and that nothing is in the way.
func TestServicesRestartAfterTheDeviceThatDoes(t *testing.T) {
	w := three(t, 3, cluster())
	w.change("new", "fence", "d")
	d, err := decide.Decide(w.s, w.now, w.leader, true)
	if err != nil || len(d.Gated) > 0 {
		t.Fatal(err, d.Gated)
	}
	if device, stop, start := place(d, "fence_start_0"), place(d, "d_stop_0"), place(d, "d_start_0"); device < 0 || stop < device || start < stop {
		t.Errorf("the device starts at %d, d stops at %d and starts at %d", device, stop, start)
	}
}
