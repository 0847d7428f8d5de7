package state

import (
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestARenamedFollowerIsNotOnTrial(t *testing.T) {
	one := func(id string) policy.Resource { return policy.Resource{ID: id, Kind: policy.Primitive} }
	for name, config := range map[string]func(followers ...string) *policy.Config{
		"in a group": func(followers ...string) *policy.Config {
			g := policy.Resource{ID: "g", Kind: policy.Group, Children: []policy.Resource{one("ip")}}
			for _, id := range followers {
				g.Children = append(g.Children, one(id))
			}
			return &policy.Config{Resources: []policy.Resource{g}}
		},
		"by a colocation": func(followers ...string) *policy.Config {
			c := &policy.Config{Resources: []policy.Resource{one("ip")}}
			for _, id := range followers {
				c.Resources = append(c.Resources, one(id))
				c.Constraints = append(c.Constraints, policy.Constraint{Colocation: &policy.Colocation{Resource: id, With: "ip", Score: "INFINITY"}})
			}
			return c
		},
	} {
		if got := untried(config("old"), config("new"), New().works); len(got) != 0 {
			t.Errorf("%s, renamed: %+v", name, got)
		}
		if got := untried(config("old"), config("old", "new"), New().works); len(got) != 1 {
			t.Errorf("%s, added: %+v", name, got)
		}
	}
}
