package precheck

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/policy"
)

// No check asks a sorry server, so a mistyped one would show only when all servers have failed. The
// director therefore connects to a new one once.

// sorryTrial is such an attempt. Its finding has a text once it has failed.
type sorryTrial struct{ finding Finding }

// trySorry asks the director of a virtual server about its sorry server, if that has changed.
func (r *Round) trySorry(director string, s balance.Service, before, after *policy.Resource) {
	if director == "" || s.Sorry == nil || s.Method != "nat" || slices.ContainsFunc(s.Listen, func(l balance.Listen) bool { return l.Protocol != "tcp" }) {
		return
	}
	name := after.ID + "/sorry"
	if r.sorryTrials[name] != nil || lb.Params(before)["sorry"] == lb.Params(after)["sorry"] {
		return
	}
	if r.sorryTrials == nil {
		r.sorryTrials = map[string]*sorryTrial{}
	}
	r.sorryTrials[name] = &sorryTrial{Finding{Resource: after.ID, Nodes: []string{director}, check: placeOf(after, "sorry")}}
	r.Questions[director] = append(r.Questions[director], Trial(name, string(check.TCP), s.Target(*s.Sorry)))
}

func (t *sorryTrial) take(a Answer) {
	if len(a.Checks) == 1 && !a.Checks[0].OK {
		t.finding.Text = a.Checks[0].String() + "; the sorry server of " + t.finding.Resource + " would serve nobody"
	}
}

// failedSorryServers are the warnings about those that did not answer.
func (r *Round) failedSorryServers() (out []Finding) {
	for _, name := range slices.Sorted(maps.Keys(r.sorryTrials)) {
		if f := r.sorryTrials[name].finding; f.Text != "" {
			out = append(out, f)
		}
	}
	return out
}
