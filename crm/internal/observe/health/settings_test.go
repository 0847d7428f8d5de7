package health

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestEachSettingHasItsOwnAuthor: one user stops a service and another puts it into
// maintenance.
func TestEachSettingHasItsOwnAuthor(t *testing.T) {
	s := state.New()
	index := uint64(0)
	do := func(by string, c state.Command) {
		t.Helper()
		index++
		c.By, c.At = by, int64(index)*1000
		data, err := c.Encode()
		if err != nil {
			t.Fatal(err)
		}
		var out state.Outcome
		if s, out = state.Apply(s, state.Entry{Index: index, Term: 1, Data: data}); out.Refused != nil {
			t.Fatal(out.Refused)
		}
	}
	yes, no, on, stopped, unset := true, false, "true", "Stopped", ""
	authors := func() map[string]string {
		b := &report.Builder{State: s, Out: &apitypes.Status{}, Config: s.Config.Policy}
		listSettings(b)
		out := map[string]string{}
		for _, m := range b.Out.Manual {
			out[m.ID] = m.Author
		}
		return out
	}
	want := func(id, author string) {
		t.Helper()
		if got, ok := authors()[id]; !ok || got != author {
			t.Errorf("%s is by %q (there: %v), want %q", id, got, ok, author)
		}
	}
	do("n1", state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
	do("root@n1", state.Command{SetConfig: &state.SetConfig{Policy: &policy.Config{Resources: []policy.Resource{{ID: "web", Kind: policy.Primitive, Class: "ocf", Type: "x"}}}}})
	do("root@n1", state.Command{SetResource: &state.SetResource{Resource: "web", Maintenance: &on}})
	do("root@n2", state.Command{SetResource: &state.SetResource{Resource: "web", TargetRole: &stopped}})
	want("maintenance-web", "root@n1")
	want("target-role-web", "root@n2")
	do("root@n3", state.Command{SetResource: &state.SetResource{Resource: "web", TargetRole: &unset}})
	want("maintenance-web", "root@n1")

	do("root@n2", state.Command{SetNode: &state.SetNode{Node: "n1", Standby: &yes}})
	do("root@n3", state.Command{SetNode: &state.SetNode{Node: "n1", Maintenance: &yes}})
	want("standby-n1", "root@n2")
	want("maintenance-n1", "root@n3")

	// The remarks are forgotten at some time. Then nobody is named who may not have done it.
	s.Audit = nil
	want("maintenance-n1", "")
	want("maintenance-web", "root@n3")
	do("root@n4", state.Command{SetNode: &state.SetNode{Node: "n1", Maintenance: &no}})
	want("standby-n1", "")
}
