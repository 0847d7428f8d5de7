package ops

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestSizes(t *testing.T) {
	small, large := state.New().Config, state.New().Config
	large.Documents = make([]state.Document, maxDocuments+5)
	large.Policy = &policy.Config{Resources: []policy.Resource{{Children: make([]policy.Resource, maxResources+4)}}}
	for _, c := range []struct {
		documents, resources int
		now                  state.Config
		refused              string
	}{
		{maxDocuments, maxResources, small, ""},
		{maxDocuments + 1, 1, small, "documents"},
		{1, maxResources + 1, small, "resources"},
		{maxDocuments + 5, maxResources + 5, large, ""},
		{maxDocuments + 6, 1, large, "documents"},
		{1, maxResources + 6, large, "resources"},
	} {
		err := tooLarge(c.documents, c.resources, &c.now)
		if (err != nil) != (c.refused != "") || err != nil && !strings.Contains(err.Error(), c.refused) {
			t.Errorf("%d documents, %d resources: %v, want %q", c.documents, c.resources, err, c.refused)
		}
	}
}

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
