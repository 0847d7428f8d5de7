package api

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/change/follow"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A node joins during a restart of web. The start of web waits until db is probed there.
func TestAWaitOutlastsTheProbeOfAnotherResource(t *testing.T) {
	f, c := withLab(t, "n1", "n2")
	f.frozen = true
	change, err := c.Resource(t.Context(), "web", "restart", ResourceRequest{}, false)
	if err != nil {
		t.Fatal(err)
	}
	f.must(t, state.Command{By: "n3", Join: &state.Join{Node: "n3", Boot: 3, Incarnation: 1}})
	decide := func() *control.Decision {
		d, err := f.Decision(time.Now())
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	wait := follow.New(change.Index, "web", &follow.Baseline{Scope: func() map[string]bool { return map[string]bool{"web": true} }})
	for _, resource := range []string{"web", "db", "web"} {
		for {
			d := decide()
			if final := wait.Look(f.State(), decide, true, time.Now()); len(final) > 0 && final[len(final)-1].Final != nil &&
				slices.ContainsFunc(d.Plan.Actions, func(a policy.Action) bool { return a.Task == policy.TaskStart }) {
				t.Fatalf("the wait ends with %q before web has started", final[len(final)-1].Final.Result)
			}
			i := slices.IndexFunc(d.Ready, func(a policy.Action) bool { return a.Resource == resource })
			if i < 0 {
				break
			}
			f.step(d.Ready[i])
		}
	}
	if last := wait.Look(f.State(), decide, true, time.Now()); len(last) != 1 || last[0].Final.Result != Done {
		t.Errorf("in the end: %+v", last)
	}
}
