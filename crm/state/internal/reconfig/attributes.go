package reconfig

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// A resource that stays keeps its old locations while it waits for something removed to stop. One of
// them may read an attribute that the removed resource sets, and deletes when it stops: a ping, or a
// tracked script.
//
// Invariant: a rule about an attribute that the new configuration no longer reads moves nothing.

// readsAbandoned says whether a constraint is a location that reads such an attribute.
func readsAbandoned(c policy.Constraint, stillRead map[string]bool) bool {
	return c.Location != nil && slices.ContainsFunc(attributesIn(c.Location.Rules), func(name string) bool {
		return !stillRead[name] && !strings.HasPrefix(name, "#")
	})
}

// attributesRead are the node attributes on which the locations of a configuration depend.
func attributesRead(c *policy.Config) map[string]bool {
	out := map[string]bool{}
	for _, k := range c.Constraints {
		if k.Location != nil {
			for _, name := range attributesIn(k.Location.Rules) {
				out[name] = true
			}
		}
	}
	return out
}

func attributesIn(rules []policy.Rule) []string {
	out := policy.TestedAttributes(rules...)
	for _, r := range rules {
		if r.ScoreAttribute != "" {
			out = append(out, r.ScoreAttribute)
		}
	}
	return out
}
