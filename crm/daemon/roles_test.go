package daemon

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestTheHealthPortAcceptsEveryWordForPromotable(t *testing.T) {
	for word, want := range map[string][]string{"true": {"db"}, "yes": {"db"}, "on": {"db"}, "1": {"db"}, "no": nil} {
		clone := policy.Resource{
			ID: "db-clone", Kind: policy.Clone,
			Meta:     []policy.NVSet{{Pairs: []policy.Pair{{Name: "promotable", Value: word}}}},
			Children: []policy.Resource{{ID: "db", Kind: policy.Primitive}},
		}
		all, promotable := roleNames(&policy.Config{Resources: []policy.Resource{clone}})
		if !slices.Equal(all, []string{"db"}) || !slices.Equal(promotable, want) {
			t.Errorf("with promotable = %q, the resources are %v and the promotable ones %v", word, all, promotable)
		}
	}
}
