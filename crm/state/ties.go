package state

import (
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// Tie is what a colocation says about two resources.
type Tie struct {
	Resource, With string
	Apart          bool // its score is negative
	Mandatory      bool
}

// Ties are those of a configuration's colocations. What is kept apart has one in each direction. Sets
// count only where they keep resources apart.
func Ties(c *policy.Config) []Tie {
	var out []Tie
	for _, k := range c.Constraints {
		with := k.Colocation
		if with == nil {
			continue
		}
		apart, mandatory := strings.HasPrefix(with.Score, "-"), strings.TrimLeft(with.Score, "+-") == "INFINITY"
		if !apart {
			out = append(out, Tie{with.Resource, with.With, false, mandatory})
			continue
		}
		names := []string{with.Resource, with.With}
		for _, set := range with.Sets {
			names = append(names, set.Resources...)
		}
		for _, a := range names {
			for _, b := range names {
				if a != b && a != "" && b != "" {
					out = append(out, Tie{a, b, true, mandatory})
				}
			}
		}
	}
	return out
}
