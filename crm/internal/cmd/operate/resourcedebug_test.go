package operate

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/policy"
)

// By hand nothing may come to run twice, and nothing is done against the cluster.
func TestUnsafeByHand(t *testing.T) {
	on := func(node string, role policy.Role) []policy.Placement {
		return []policy.Placement{{Resource: "db", Node: node, Role: role, Unmanaged: true}}
	}
	for _, c := range []struct {
		name   string
		action string
		change func(*api.Status)
		want   string
	}{
		{"unmanaged and stopped", "start", func(*api.Status) {}, ""},
		{"it runs elsewhere", "start", func(st *api.Status) { st.Placement = on("n2", policy.RoleStarted) }, "on n2"},
		{"looking at it", "monitor", func(st *api.Status) { st.Placement = on("n2", policy.RoleStarted) }, ""},
		{"another one leads", "promote", func(st *api.Status) { st.Placement = on("n2", policy.RolePromoted) }, "on n2"},
		{"the cluster acts on it", "stop", func(st *api.Status) {
			st.Placement = []policy.Placement{{Resource: "db", Node: "n1", Role: policy.RoleStarted}}
		}, "would undo"},
		{"a node is lost", "start", func(st *api.Status) { st.Nodes[1].Unclean = true }, "n2 is not confirmed to be off"},
		{"no majority", "start", func(st *api.Status) { st.Cluster.Quorum = false }, "no quorum"},
		{"a stop without a majority", "stop", func(st *api.Status) { st.Cluster.Quorum = false }, ""},
	} {
		st := &api.Status{Node: "n1", Cluster: api.Cluster{Quorum: true}, Placement: on("", policy.RoleStopped)}
		st.Nodes = []api.Node{{NodeView: policy.NodeView{Name: "n1", Online: true}}, {NodeView: policy.NodeView{Name: "n2", Online: true}}}
		c.change(st)
		if got := unsafeByHand(st, c.action, "db"); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s, %s: %q, want %q", c.name, c.action, got, c.want)
		}
	}
}
