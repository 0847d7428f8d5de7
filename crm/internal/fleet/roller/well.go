package roller

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// whyNotWell says what the state holds against the nodes of a wave.
func (j *judge) whyNotWell(wave []string, before roll.Baseline) string {
	for _, node := range wave {
		if why := j.whyAway(node); why != "" {
			return why
		} else if j.st.FilesBehind(node) {
			return "the managed files on " + node + " are not up to date"
		}
		for _, f := range j.st.Nodes[node].Receipt.Faults.Of(fault.FileNotPlaced) {
			return f.Object + " is not up to date on " + node
		}
		for _, name := range mapkeys.Sorted(j.st.Nodes[node].Strays()) {
			return name + " is running on " + node + ", but was not started by the cluster"
		}
	}
	if why := j.whyBusy(); why != "" {
		return why
	}
	ran, _ := j.services()
	for _, name := range mapkeys.Sorted(ran) {
		for _, node := range within(wave, ran[name]) {
			if why := j.whyDegraded(name, node); why != "" {
				return why
			}
		}
	}
	return j.whyMissing(before, slices.DeleteFunc(slices.Clone(wave), j.st.InStandby))
}

// whyDegraded reports a problem that the monitors of a running instance have found.
func (j *judge) whyDegraded(name, node string) string {
	if why := lookup.WhyFailing(j.st.Nodes[node], map[string]bool{name: true}); why != "" {
		return node + " is not healthy: " + why
	}
	if why := lookup.DegradedOn(j.st, name, node); why != "" && db.KeepsRecord(state.FindResource(j.st.Config.Policy, name)) {
		return name + " on " + node + " is not healthy: " + why
	}
	return ""
}

func within(wave, nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return !slices.Contains(wave, node) })
}

// whyMissing names a service that ran before and does not now, or that lacks an instance which one of the nodes that
// are back had. What an operator has stopped or removed meanwhile is not missed, nor is what has lost its ticket.
func (j *judge) whyMissing(before roll.Baseline, back []string) string {
	runs, promoted := j.services()
	stopped, _ := lookup.AwaitingTickets(j.st, j.decision)
	demoted := map[string]bool{}
	for _, need := range state.TicketNeeds(j.st.InForce()) {
		if need.OnlyPromotion() && !j.st.Tickets[need.Ticket].Held() { // its replicas must still run
			for _, name := range need.Primitives {
				stopped[name], demoted[name] = false, true
			}
		}
	}
	for _, at := range j.decision.Plan.Placement {
		if at.Disabled {
			stopped[state.BaseName(at.Resource)] = true
		}
	}
	for _, name := range mapkeys.Sorted(before.Ran) {
		switch was, is := before.Ran[name], runs[name]; {
		case stopped[name] || len(is) == 0 && state.FindResource(j.st.Config.Policy, name) == nil:
		case len(is) == 0:
			return name + " runs nowhere"
		case slices.Contains(before.Promoted, name) && !slices.Contains(promoted, name) && !demoted[name]:
			return name + " is promoted nowhere"
		case len(is) < len(was) && len(within(back, is)) < len(within(back, was)):
			return name + " has not restarted on " + within(back, was)[0] + "; if its start failed, run 'crm resource cleanup'"
		}
	}
	return ""
}

// catchUpLimit is how long a replica has at each question.
const catchUpLimit = 5 * time.Second

// whyNotServing has the nodes of a wave run the checks of their services, and their replicas catch up.
// If primitives are given, only those are checked.
func (j *judge) whyNotServing(wave []string, only ...string) (why string) {
	scripts := precheck.Scripts(j.st, j.Now)
	for _, at := range j.decision.Plan.Current {
		r := state.FindResource(j.st.Config.Policy, state.BaseName(at.Resource))
		if !slices.Contains(wave, at.Node) || !lookup.Running(at) || r == nil || len(only) > 0 && !slices.Contains(only, r.ID) {
			continue
		}
		if scripts[r.ID] == nil { // a tracked script may fail on some nodes by design
			for _, f := range j.answers.Failures(inquiry.TrialsOn(j.st, nil, r.ID, at.Node)) {
				why = cmp.Or(why, "a check of "+r.ID+" fails on "+at.Node+": "+inquiry.Discreet(j.st, f.Answer))
			}
		}
		if db.KeepsRecord(r) && at.Role == policy.RoleUnpromoted {
			q := inquiry.Question{Node: at.Node, Checks: []precheck.Question{precheck.CatchUp(r.ID, r.Type, catchUpLimit)}, Limit: inquiry.LongLimit}
			if a := j.answers.Ask(q).Checks; len(a) != 1 || a[0].Behind {
				why = cmp.Or(why, r.ID+" on "+at.Node+" has not caught up")
			}
		}
	}
	return why
}
