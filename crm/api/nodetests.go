package api

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// failedTests names the resources that move to a node which fails their test or their clone's check, from one that does not.
func failedTests(st *state.State, moves []lookup.Movement) []string {
	if out := toFailingNodes(st, moves); len(out) > 0 {
		return out
	}
	return toFailingInstances(st, moves)
}

// toFailingNodes is [failedTests] without the checks of clones.
func toFailingNodes(st *state.State, moves []lookup.Movement) (out []string) {
	for _, t := range nodetest.All(st.Config.Policy) {
		failing, parts := t.Failing(st), state.Descendants(state.FindResource(st.Config.Policy, t.Resource))
		fails := func(p policy.Placement) bool { return failing[p.Node] != "" }
		for _, m := range moves {
			if at := slices.IndexFunc(m.To, fails); at >= 0 && parts[m.Resource] && len(m.From) > 0 && !slices.ContainsFunc(m.From, fails) {
				out = append(out, fmt.Sprintf("%s may not serve on %s: %s", t.Resource, m.To[at].Node, failing[m.To[at].Node]))
				break
			}
		}
	}
	return out
}

// stillCounts says that leaving a test alone does not pause it, or is "" for a resource whose attribute no location reads.
func stillCounts(c *policy.Config, rsc *policy.Resource) string {
	parts := state.Descendants(rsc)
	for _, k := range c.Constraints {
		if k.Location == nil || k.Location.Resource == "" {
			continue
		}
		read := map[string][]string{}
		nodetest.NoteTested(read, k.Location.Rules...)
		if slices.ContainsFunc(mapkeys.Sorted(read), func(name string) bool { return parts[name] }) {
			return fmt.Sprintf("%s goes on running, and its results still move or stop %s; 'crm resource maintenance %[2]s on' keeps that in place", rsc.ID, k.Location.Resource)
		}
	}
	return ""
}
