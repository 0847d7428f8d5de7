package follow

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// applier appends commands to a log, and keeps the state and the index after the last one.
func applier(t rapid.TB, s **state.State, index *uint64) func(state.Command) state.Outcome {
	return func(c state.Command) state.Outcome {
		*index++
		c.At = int64(*index)
		data, err := c.Encode()
		if err != nil {
			t.Fatal(err)
		}
		next, out := state.Apply(*s, state.Entry{Index: *index, Term: 1, Data: data})
		*s = next
		return out
	}
}

// A waiting client is told the same, whether the follower looks at what has changed since
// its last look or at everything.
func TestFollowerLooksAtChangesOnly(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s, index := state.New(), uint64(0)
		apply := applier(t, &s, &index)
		nodes, resources := []string{"a", "b"}, []string{"r1", "r2", "r3"}
		for _, n := range nodes {
			apply(state.Command{Join: &state.Join{Node: n, Boot: 1, Incarnation: 1}})
		}
		before := &Baseline{}
		for _, r := range resources {
			before.leaving = append(before.leaving, apitypes.Ended{Task: policy.TaskStop, Resource: r, Node: "a", OK: true})
		}
		quick, plain := New(index+3, "", before), New(index+3, "", before)
		undecided := func() *control.Decision { return nil }
		for range rapid.IntRange(1, 30).Draw(t, "changes") {
			node, rsc := rapid.SampledFrom(nodes).Draw(t, "node"), rapid.SampledFrom(resources).Draw(t, "resource")
			task := rapid.SampledFrom([]string{policy.TaskStart, policy.TaskStop, policy.TaskMonitor, policy.TaskDelete}).Draw(t, "task")
			a := policy.Action{ID: fmt.Sprint(task, rsc, index), Kind: policy.ResourceAction, Task: task, Resource: rsc, HistoryID: rsc, Node: node}
			out := apply(state.Command{Begin: &state.Begin{Seen: index, Ops: []state.Operation{{Key: a.ID, Node: node, Action: a, Class: "ocf", Type: "Dummy"}}}})
			if len(out.Ops) > 0 && rapid.Bool().Draw(t, "answered") {
				rc := rapid.SampledFrom([]int64{0, 1, 7}).Draw(t, "rc")
				apply(state.Command{Result: &state.Result{Op: out.Ops[0], Node: node, Incarnation: 1, Resource: rsc, Record: policy.OpRecord{RC: rc}}})
			}
			if rapid.Bool().Draw(t, "looks") {
				plain.looked = nil
				now := time.Unix(int64(index), 0)
				if diff := cmp.Diff(plain.Look(s, undecided, true, now), quick.Look(s, undecided, true, now)); diff != "" {
					t.Fatalf("told otherwise (-all +changes):\n%s", diff)
				}
			}
		}
	})
}

// Nobody waits for ever for what fails again and again.
func TestNobodyWaitsForWhatFailsForEver(t *testing.T) {
	s, index := state.New(), uint64(0)
	apply := applier(t, &s, &index)
	apply(state.Command{Join: &state.Join{Node: "a", Boot: 1, Incarnation: 1}})
	f := New(index, "db", &Baseline{})
	for tries := 1; ; tries++ {
		a := policy.Action{ID: fmt.Sprint("start", index), Kind: policy.ResourceAction, Task: policy.TaskStart, Resource: "db", HistoryID: "db", Node: "a"}
		out := apply(state.Command{Begin: &state.Begin{Seen: index, Ops: []state.Operation{{Key: a.ID, Node: "a", Action: a, Class: "ocf", Type: "Dummy"}}}})
		apply(state.Command{Result: &state.Result{Op: out.Ops[0], Node: "a", Incarnation: 1, Resource: "db", Record: policy.OpRecord{RC: 1}}})
		events := f.Look(s, func() *control.Decision { return nil }, true, time.Unix(int64(index), 0))
		if last := events[len(events)-1].Final; last != nil {
			if tries != manyTimes || last.Result != apitypes.SomeFailed || len(last.Failed) != manyTimes {
				t.Errorf("after %d tries: %+v", tries, last)
			}
			return
		}
		if tries > manyTimes {
			t.Fatal("somebody waits for ever")
		}
	}
}

// The fence device moves in the middle of a restart, and the database's stop waits for it.
func TestAWaitGoesOnWhileItsActionsAreQueued(t *testing.T) {
	device := policy.Action{ID: "power_start", Kind: policy.ResourceAction, Resource: "power"}
	between := policy.Action{ID: "clone_stop", Kind: policy.PseudoAction, After: []string{device.ID}}
	stop := policy.Action{ID: "db_stop", Kind: policy.ResourceAction, Resource: "db:0", After: []string{between.ID}}
	for _, x := range []struct {
		name    string
		planned []policy.Action
		moves   map[string]state.Move
		over    bool
	}{
		{"the stop waits", []policy.Action{device, between, stop}, nil, false},
		{"the promotion is still to come", nil, map[string]state.Move{"db-clone": {Returns: true}}, false},
		{"only the device is left", []policy.Action{device}, nil, true},
	} {
		st := &state.State{Settings: state.Settings{Moves: x.moves}}
		st.Config.Policy = &policy.Config{Resources: []policy.Resource{{ID: "db-clone", Kind: policy.Clone, Children: []policy.Resource{{ID: "db"}}}}}
		d := &control.Decision{Plan: &policy.Plan{Actions: x.planned}, Ready: []policy.Action{device}}
		f := New(0, "db", &Baseline{Scope: func() map[string]bool { return map[string]bool{"db": true} }})
		if final := f.settled(st, func() *control.Decision { return d }, true); (final != nil) != x.over {
			t.Errorf("%s: %+v", x.name, final)
		}
	}
}

// 'node online' follows a standby at once, whose last notifications are still under way.
func TestAWaitOutlastsAnOlderNotification(t *testing.T) {
	st := state.New()
	st.Pending["5.0"] = &state.Operation{Index: 5, Node: "n1", Action: policy.Action{Task: policy.TaskNotify, Resource: "db:0"}}
	f := New(6, "n3", &Baseline{Scope: func() map[string]bool { return map[string]bool{"db": true} }})
	if final := f.settled(st, func() *control.Decision { return &control.Decision{Plan: &policy.Plan{}} }, true); final != nil {
		t.Errorf("%+v", final)
	}
}

func TestARemovedResourceStopsAfterItsDependants(t *testing.T) {
	s, index := state.New(), uint64(0)
	apply := applier(t, &s, &index)
	apply(state.Command{Join: &state.Join{Node: "a", Boot: 1, Incarnation: 1}})
	f := New(index, "", &Baseline{leaving: []apitypes.Ended{{Task: policy.TaskStop, Resource: "db", Node: "a", OK: true}}})
	for _, a := range []policy.Action{{Task: policy.TaskStop, Resource: "web"}, {Task: policy.TaskStart, Resource: "cache"}} {
		a.ID, a.Kind, a.HistoryID, a.Node = a.Resource, policy.ResourceAction, a.Resource, "a"
		out := apply(state.Command{Begin: &state.Begin{Seen: index, Ops: []state.Operation{{Key: a.ID, Node: "a", Action: a, Class: "ocf", Type: "Dummy"}}}})
		apply(state.Command{Result: &state.Result{Op: out.Ops[0], Node: "a", Incarnation: 1, Resource: a.Resource}})
	}
	var got []string
	for _, e := range f.ended(s) {
		got = append(got, e.Ended.Task+" "+e.Ended.Resource)
	}
	if diff := cmp.Diff([]string{"stop web", "stop db", "start cache"}, got); diff != "" {
		t.Error(diff)
	}
}
