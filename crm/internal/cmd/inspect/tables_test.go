package inspect

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/policy"
)

// Each instance stands beside its own role.
func TestResourcesText(t *testing.T) {
	at := func(role policy.Role, pending string, nodes ...string) (list []policy.Placement) {
		for _, n := range nodes {
			list = append(list, policy.Placement{Resource: "db:0", Node: n, Role: role, Pending: pending})
		}
		return list
	}
	join := func(lists ...[]policy.Placement) (all []policy.Placement) {
		for _, l := range lists {
			all = append(all, l...)
		}
		return all
	}
	for name, x := range map[string]struct {
		instances []policy.Placement
		role      policy.Role
		want      string
	}{
		"one is promoted": {join(at("Unpromoted", "", "n3"), at("Promoted", "", "n2"), at("Unpromoted", "", "n1")), "Promoted", "db  a  Promoted    n2\n       Unpromoted  n1 n3\n"},
		"two are":         {join(at("Promoted", "", "n3", "n2"), at("Unpromoted", "", "n1")), "Promoted", "db  a  Promoted    n2 n3\n       Unpromoted  n1\n"},
		"none is":         {at("Unpromoted", "", "n1", "n2"), "Unpromoted", "db  a  Unpromoted  n1 n2\n"},
		"one is starting": {join(at("Started", "", "n1"), at("Started", "start", "n2")), "Started", "db  a  Started   n1\n       Starting  n2\n"},
		"nowhere":         {nil, "Stopped", "db  a  Stopped\n"},
	} {
		got := ResourcesText([]api.Resource{{ID: "db", Agent: "a", Role: x.role, Instances: x.instances}})
		if diff := cmp.Diff(x.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
