package callback

import (
	"bytes"
	"regexp"
	"strconv"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestMasterExists looks through the XML as the installed agents of galera and redis do, to
// learn whether there is an instance that they can join.
func TestMasterExists(t *testing.T) {
	exists := regexp.MustCompile(`(?i)resource.*id="db".*role="(Promoted|Master)".*active="true".*orphaned="false".*failed="false"`)
	for _, c := range []struct {
		name string
		is   policy.Placement
		want bool
	}{
		{"promoted", policy.Placement{Role: policy.RolePromoted}, true},
		{"on its way to be promoted, and asking", policy.Placement{Role: policy.RolePromoted, Pending: policy.TaskPromote}, false},
		{"waiting", policy.Placement{Role: policy.RoleUnpromoted}, false},
		{"failed", policy.Placement{Role: policy.RolePromoted, Failed: true}, false},
		{"of another resource", policy.Placement{Resource: "db2:0", Role: policy.RolePromoted}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.is.Resource == "" {
				c.is.Resource = "db:0"
			}
			c.is.Node = "n1"
			for _, format := range []string{"xml", "old-xml"} {
				var out bytes.Buffer
				if err := (display{format: format, sections: sectionsOf("all")}).write(&out, snapshot{Status: &api.Status{Shape: &policy.Config{}, Placement: []policy.Placement{c.is}}}); err != nil {
					t.Fatal(err)
				}
				if exists.Match(out.Bytes()) != c.want {
					t.Errorf("%s: want %v:\n%s", format, c.want, out.Bytes())
				}
			}
		})
	}
}

// TestOneBegins: of instances that are promoted at the same time, only the first one finds no
// primary to join. All others would begin a database of their own.
func TestOneBegins(t *testing.T) {
	st := &api.Status{}
	for i, node := range []string{"n1", "n2", "n3"} {
		rsc := "db:" + strconv.Itoa(i)
		st.Placement = append(st.Placement, policy.Placement{Resource: rsc, Node: node, Role: policy.RolePromoted, Pending: policy.TaskPromote})
		st.Pending = append(st.Pending, api.Operation{Task: policy.TaskPromote, Resource: rsc, Node: node, Index: 9 - uint64(i)/2, ID: "op." + strconv.Itoa(i)})
	}
	for asker, want := range map[string]int{"n3": 0, "n1": 1, "n2": 2, "n4": 0, "": 0} { // n3 was ordered by an earlier entry of the log
		found := 0
		for _, r := range instancesFor(st, asker) {
			if r.Role == policy.RolePromoted {
				found++
			}
		}
		if found != want {
			t.Errorf("an agent on %q finds %d primaries, not %d", asker, found, want)
		}
	}
}

// TestNobodyJoinsALostPrimary: while a lost node is not fenced yet, its primary counts as one that
// has failed for the agents that look for one.
func TestNobodyJoinsALostPrimary(t *testing.T) {
	st := &api.Status{
		Nodes:     []api.Node{{NodeView: policy.NodeView{Name: "n1", Online: true}}, {NodeView: policy.NodeView{Name: "n3"}}, {NodeView: policy.NodeView{Name: "n4", Online: true}, Membership: "unknown"}},
		Placement: []policy.Placement{{Resource: "db:0", Node: "n1", Role: policy.RolePromoted}, {Resource: "db:1", Node: "n3", Role: policy.RolePromoted}, {Resource: "db:2", Node: "n4", Role: policy.RolePromoted}},
	}
	for asker, want := range map[string][]bool{"n2": {false, true, true}, "": {false, false, false}} {
		for i, r := range instancesFor(st, asker) {
			if r.Failed != want[i] {
				t.Errorf("asked by %q, %s has failed: %t", asker, r.Resource, r.Failed)
			}
		}
	}
}
