package tree

import (
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/policy"
)

func OpAttribute(op policy.Op, name string) string {
	for _, p := range op.Attributes {
		if p.Name == name {
			return p.Value
		}
	}
	return ""
}

// Agent is a primitive's agent, also where a template says it.
func Agent(r *policy.Resource, c *policy.Config) string {
	agent := static.Agent(r, c)
	return agent.Class + ":" + agent.Provider + ":" + agent.Type
}

// FirstValue returns the first value that is written for a name, whatever the scores and rules are. The engine may
// choose another. It serves only results that all releases must compute alike; other code uses package static.
func FirstValue(sets []policy.NVSet, name string) (string, bool) {
	for _, p := range static.Written(sets, name) {
		if !p.NoValue {
			return p.Value, true
		}
	}
	return "", false
}

// ValueBefore11 reads a name as log entries before format 11 do: the last set with the highest score and no rule wins.
// References, "#default" and the precedence of cib-bootstrap-options are ignored.
func ValueBefore11(sets []policy.NVSet, name string, score func(string) int) string {
	best, value := -1_000_001, "" // below -INFINITY
	for i, set := range sets {
		if text, given := FirstValue(sets[i:i+1], name); given && len(set.Rules) == 0 && score(set.Score) >= best {
			best, value = score(set.Score), text
		}
	}
	return value
}
