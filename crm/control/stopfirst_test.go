package control

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// While a start hangs, somebody changes the resource or removes it. What that start has launched is stopped.
func TestAFailedStartIsStoppedWhateverChangedMeanwhile(t *testing.T) {
	with := func(dir string) []policy.Resource {
		r := primitive("slow")
		r.Params = []policy.NVSet{{ID: "slow-params", Pairs: []policy.Pair{{Name: "dir", Value: dir}}}}
		return []policy.Resource{r}
	}
	for name, next := range map[string][]policy.Resource{"changed": with("b"), "removed": nil} {
		w := three(t, 1, cluster())
		for _, h := range w.hosts {
			h.agent.Script("slow", agents.Start, fake.Answer{Delay: 8 * time.Second, Code: agents.ErrGeneric})
		}
		base := *w.s.Config.Policy
		for _, more := range [][]policy.Resource{with("a"), next} {
			c := base
			c.Resources = slices.Concat(base.Resources, more)
			set := &state.SetConfig{Base: w.s.Config.Version, Policy: &c}
			set.Part(w.s)
			w.apply(state.Command{By: "test", SetConfig: set})
			w.run(3 * time.Second)
		}
		w.run(4 * time.Second)
		if stops := w.calls("stop"); !slices.ContainsFunc(stops, func(call string) bool { return strings.Contains(call, "slow") }) {
			w.fail("%s: stops are %q", name, stops)
		}
		w.run(time.Minute)
		if runs := w.on("slow") != ""; runs != (next != nil) {
			w.fail("%s: it runs on %q", name, w.on("slow"))
		}
	}
}
