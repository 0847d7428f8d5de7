package api

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A node's daemon ends and leaves a service running. Neither the status nor a stop says that it is stopped.
func TestLeftRunningIsNotStopped(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2")
	c := serve(t, f)
	if _, err := c.Commit(t.Context(), document(alone)); err != nil {
		t.Fatal(err)
	}
	name := "web"
	if f.State().Nodes["n2"].MayRun("db") {
		name = "db"
	}
	if _, err := c.Node(t.Context(), "n2", "maintenance", NodeRequest{}, false); err != nil {
		t.Fatal(err)
	}
	f.must(t, state.Command{Leave: &state.Leave{Node: "n2"}})
	f.must(t, state.Command{Left: &state.Left{Node: "n2", Boot: 2, Kept: []state.Kept{{Resource: name}}}})
	st, err := c.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(st.Placement, policy.Placement{Resource: name, Node: "n2", Role: policy.RoleStarted, Unmanaged: true}) ||
		!strings.Contains(strings.Join(st.Warnings, "\n"), "without stopping "+name) {
		t.Errorf("placement %+v, warnings %q", st.Placement, st.Warnings)
	}
	change, err := c.Resource(t.Context(), name, "stop", ResourceRequest{}, false)
	if err != nil {
		t.Fatal(err)
	}
	if final, err := c.Wait(t.Context(), change, time.Minute, func(*Event) {}); err != nil || final.Result != HeldBack {
		t.Errorf("stop: %+v, %v", final, err)
	}
}
