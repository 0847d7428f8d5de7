package ops

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestMembersWithoutANodeBlockExist(t *testing.T) {
	for node, missing := range map[string]bool{"n1": false, "n9": true} {
		c := &policy.Config{
			Nodes:       []policy.Node{{ID: "n2", Name: "n2"}},
			Resources:   []policy.Resource{{ID: "a", Kind: policy.Primitive, Class: "ocf", Provider: "heartbeat", Type: "Dummy"}},
			Constraints: []policy.Constraint{{Location: &policy.Location{ID: "l", Resource: "a", Node: node, Score: "50"}}},
		}
		warned := false
		for _, p := range policy.Check(withMembers(c, []string{"n1", "n2"})) {
			warned = warned || strings.Contains(p.Text, "does not exist")
		}
		if warned != missing {
			t.Errorf("a location on %s: warned is %v", node, warned)
		}
	}
}
