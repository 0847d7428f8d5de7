package api

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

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
		f := newFollower(0, "db", &baseline{scope: func() map[string]bool { return map[string]bool{"db": true} }})
		if final := f.settled(st, func() *control.Decision { return d }, true); (final != nil) != x.over {
			t.Errorf("%s: %+v", x.name, final)
		}
	}
}

// 'node online' follows a standby at once, whose last notifications are still under way.
func TestAWaitOutlastsAnOlderNotification(t *testing.T) {
	st := state.New()
	st.Pending["5.0"] = &state.Operation{Index: 5, Node: "n1", Action: policy.Action{Task: policy.TaskNotify, Resource: "db:0"}}
	f := newFollower(6, "n3", &baseline{scope: func() map[string]bool { return map[string]bool{"db": true} }})
	if final := f.settled(st, func() *control.Decision { return &control.Decision{Plan: &policy.Plan{}} }, true); final != nil {
		t.Errorf("%+v", final)
	}
}
