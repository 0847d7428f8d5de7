package nodetest

import (
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// TestedAttributes are those that locations read, with the values that they look for.
func TestedAttributes(c *policy.Config) map[string][]string {
	known := map[string][]string{}
	for _, k := range c.Constraints {
		if k.Location != nil {
			NoteTested(known, k.Location.Rules...)
		}
	}
	return known
}

func NoteTested(known map[string][]string, rules ...policy.Rule) {
	for _, r := range rules {
		if name := r.ScoreAttribute; name != "" {
			known[name] = append(known[name], "")
		}
		for _, c := range r.Conditions {
			if t := c.Attribute; t != nil && !strings.HasPrefix(t.Attribute, "#") {
				known[t.Attribute] = append(known[t.Attribute], t.Value)
			} else if c.Rule != nil {
				NoteTested(known, *c.Rule)
			}
		}
	}
}
