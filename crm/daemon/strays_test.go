package daemon

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A copy is looked for wherever the cluster takes a resource to be stopped, whatever happens to it
// on other nodes: the report is needed most while the resource is recovered.
func TestWhatCanHaveASecondCopy(t *testing.T) {
	after := func(task string) *state.Node {
		records := map[string]policy.OpRecord{"web_last_0": {Operation: task, Status: policy.OpDone}}
		return &state.Node{Phase: state.PhaseMember, History: map[string]*state.ResourceHistory{"web": {Records: records}}}
	}
	for name, x := range map[string]struct {
		here     *state.Node
		startsOn string
		want     bool
	}{
		"it is stopped here":         {after(policy.TaskStop), "", true},
		"it starts on another node":  {after(policy.TaskStop), "n2", true},
		"it starts here":             {after(policy.TaskStop), "n1", false},
		"it runs here":               {after(policy.TaskStart), "", false},
		"it is still to be probed":   {&state.Node{Phase: state.PhaseMember}, "", false},
		"this node is no member yet": {nil, "", false},
	} {
		st := state.New()
		if x.here != nil {
			st.Nodes["n1"] = x.here
		}
		if x.startsOn != "" {
			st.Pending["1.0"] = &state.Operation{Node: x.startsOn, Action: policy.Action{Resource: "web", Task: policy.TaskStart}}
		}
		if got := countsAsStopped(st, "web", "n1"); got != x.want {
			t.Errorf("%s: %v, want %v", name, got, x.want)
		}
	}
}

// A start elsewhere may follow a probe's result at once, so no result passes a note that the log lacks.
func TestNoResultBeforeTheMountByHand(t *testing.T) {
	p := newPlace(t, "n1")
	if err := InitCluster(p, "test", time.Now()); err != nil {
		t.Fatal(err)
	}
	d := openMember(t.Context(), t, p)
	if _, err := d.Propose(t.Context(), state.Command{By: "n1", Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}}); err != nil {
		t.Fatal(err)
	}
	d.scans.foundAside(t.Context(), "fs", "/mnt")
	d.member.Close()
	if err := d.scans.publishAside(t.Context(), "fs"); err == nil {
		t.Error("the result may be reported, though nothing could be published")
	}
	if err := d.scans.publishAside(t.Context(), "other"); err != nil {
		t.Errorf("the result of another resource waits: %v", err)
	}
}

func TestCopiesAreSoughtOnForbiddenNodes(t *testing.T) {
	st := state.New()
	st.Nodes["n1"] = &state.Node{Name: "n1", Phase: state.PhaseMember}
	st.Config.Policy = &policy.Config{
		Resources: []policy.Resource{{ID: "web", Kind: policy.Group, Children: []policy.Resource{
			{ID: "disk", Kind: policy.Primitive, Class: "holdfast", Type: "filesystem"},
			{ID: "nginx", Kind: policy.Primitive, Class: "systemd", Type: "nginx"},
		}}},
		Constraints: []policy.Constraint{{Location: &policy.Location{ID: "never", Resource: "web", Node: "n1", Score: "-INFINITY"}}},
	}
	in := st.AsConfigured(time.Now())
	if allowed, all := cheap(in, "n1"), forbidden(in, "n1", nil); len(allowed) != 0 || len(all) != 1 || all[0].Resource != "nginx" {
		t.Errorf("allowed: %v; sought: %v", allowed, all)
	}
}
