package tree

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

// Ties are those of a configuration's colocations. What is kept apart has one in each direction.
func Ties(c *policy.Config) []Tie {
	var out []Tie
	for _, k := range c.Constraints {
		with := k.Colocation
		if with == nil {
			continue
		}
		apart, mandatory := strings.HasPrefix(with.Score, "-"), strings.TrimLeft(with.Score, "+-") == "INFINITY"
		if !apart {
			eachFollower(with, func(r, first string) { out = append(out, Tie{r, first, false, mandatory}) })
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

// eachFollower calls f for each resource that a colocation places with another one. Within a sequential
// set that is the one before it; a set is placed with the next set.
func eachFollower(c *policy.Colocation, f func(resource, with string)) {
	if len(c.Sets) == 0 {
		f(c.Resource, c.With)
	}
	for i, set := range c.Sets {
		for j, name := range set.Resources {
			if j > 0 && !policy.IsFalse(set.Sequential) {
				f(name, set.Resources[j-1])
			}
			for k := 0; i+1 < len(c.Sets) && k < len(c.Sets[i+1].Resources); k++ {
				f(name, c.Sets[i+1].Resources[k])
			}
		}
	}
}
