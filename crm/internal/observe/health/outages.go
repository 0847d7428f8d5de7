package health

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// ofOutages finds what has failed and does not serve again, although the cluster may count it as
// started: its recovery is not over, the restart has not helped, or its on-fail is "ignore".
// That is critical unless another instance serves and nothing is tied to the failed one. What an earlier finding calls down is left out.
func (b *statusBuilder) ofOutages(earlier []apitypes.Finding) []apitypes.Finding {
	failures := map[string][]apitypes.Failure{}
	for _, f := range b.out.Failures {
		failures[state.BaseName(f.Resource)] = append(failures[state.BaseName(f.Resource)], f)
	}
	for _, f := range earlier {
		if f.Critical {
			delete(failures, state.BaseName(f.Resource))
		}
	}
	var out []apitypes.Finding
	for _, name := range mapkeys.Sorted(failures) {
		out = append(out, b.outagesOf(name, failures[name])...)
	}
	return out
}

func (b *statusBuilder) outagesOf(name string, failures []apitypes.Failure) []apitypes.Finding {
	instances := b.placed[name]
	if slices.ContainsFunc(instances, func(p policy.Placement) bool { return p.Disabled || p.Orphaned }) || b.out.Options.StopAll {
		return nil
	}
	promoted := slices.ContainsFunc(instances, func(p policy.Placement) bool { return p.Role == policy.RolePromoted })
	last := slices.MaxFunc(failures, func(x, y apitypes.Failure) int { return x.At.Compare(y.At) })
	var failing []apitypes.Finding
	served, recovering := false, b.now.Sub(last.At) < recoveryOfRole && b.awaitsPromotion(name)
	leaderless := recovering
	for _, p := range instances {
		if !lookup.Running(p) {
			continue
		}
		if p.Failed {
			recovering = true
		} else if f, ok := b.failingOn(name, p.Node, last); ok {
			failing = append(failing, f)
		} else if !leaderless && (!promoted || p.Role == policy.RolePromoted) {
			served = true
		}
	}
	switch held, node := b.withFailedInstance(name, failing); {
	case served && !promoted && held != "":
		return []apitypes.Finding{{
			Kind: apitypes.FindingOther, Critical: true, Resource: name, Node: node, Since: last.At,
			Text: name + " has failed on " + node + ", and " + held + " may serve nobody until it is recovered",
		}}
	case served: // an instance within its grace has a finding as degraded
		return slices.DeleteFunc(failing, func(f apitypes.Finding) bool { return strings.HasPrefix(f.Detail, policy.CheckNotPassed) })
	case len(failing) > 0:
		for i := range failing {
			failing[i].Critical = true
		}
		return failing
	case recovering || b.triesAgain(name, failures):
		return []apitypes.Finding{{
			Kind: apitypes.FindingDown, Critical: true, Resource: name, Node: last.Node, Since: last.At,
			Text: name + " is down after a failure", Detail: strings.TrimSuffix(last.Result+": "+last.Reason, ": "),
		}}
	}
	return nil
}

// withFailedInstance finds a single resource that must run with a primitive's clone, and is where that has failed, or
// waits for its recovery. The clients of such an address reach no other instance.
func (b *statusBuilder) withFailedInstance(name string, failing []apitypes.Finding) (resource, node string) {
	c := b.state.Config.Policy
	for _, failed := range b.placed[name] {
		if !lookup.Running(failed) || !failed.Failed && !slices.ContainsFunc(failing, func(f apitypes.Finding) bool { return f.Node == failed.Node }) {
			continue
		}
		for _, tie := range state.Ties(c) {
			if !tie.Mandatory || tie.Apart || !state.Descendants(state.FindResource(c, tie.With))[name] {
				continue
			}
			for _, part := range mapkeys.Sorted(state.Descendants(state.FindResource(c, tie.Resource))) {
				if at := b.placed[part]; len(at) == 1 && (at[0].Node == failed.Node || failed.Failed && !lookup.Running(at[0]) && !at[0].Disabled) {
					return tie.Resource, failed.Node
				}
			}
		}
	}
	return "", ""
}

// recovery is how long after a failure a start counts as its recovery. It includes the stop of what hangs.
const recovery = 2 * time.Minute

// recoveryOfRole is the same for a promotion, which may follow a crash recovery and many notifications.
const recoveryOfRole = 30 * time.Minute

// awaitsPromotion says whether an instance of a primitive is to be promoted, and none is yet.
func (b *statusBuilder) awaitsPromotion(name string) bool {
	leads := func(p policy.Placement) bool {
		return p.Role == policy.RolePromoted && state.BaseName(p.Resource) == name
	}
	return slices.ContainsFunc(b.decision.Plan.Placement, leads) &&
		!slices.ContainsFunc(b.placed[name], func(p policy.Placement) bool { return leads(p) && p.Pending != policy.TaskPromote })
}

// triesAgain says whether a start is under way or decided after one has failed, or soon after another failure.
func (b *statusBuilder) triesAgain(name string, failures []apitypes.Failure) bool {
	return slices.ContainsFunc(failures, func(f apitypes.Failure) bool { return f.Operation == policy.TaskStart || b.now.Sub(f.At) < recovery }) &&
		(slices.ContainsFunc(b.placed[name], func(p policy.Placement) bool { return p.Pending == policy.TaskStart }) ||
			slices.ContainsFunc(b.out.Next, func(a policy.Action) bool {
				return a.Task == policy.TaskStart && state.BaseName(a.Resource) == name
			}))
}

// failingOn tells of an instance that counts as running, if the latest result of one of its
// monitors or checks is bad.
func (b *statusBuilder) failingOn(name, node string, last apitypes.Failure) (apitypes.Finding, bool) {
	f := apitypes.Finding{Kind: apitypes.FindingFailing, Resource: name, Node: node}
	n := b.unusual.Nodes[node]
	if n == nil {
		return f, false
	}
	for _, instance := range mapkeys.Sorted(n.History) {
		if state.BaseName(instance) != name {
			continue
		}
		records := n.History[instance].Records
		for _, id := range mapkeys.Sorted(records) {
			switch r := records[id]; {
			case r.IntervalMS == 0 || r.Ended || state.IsLastFailure(id):
			case lookup.FailedRecord(r):
				f.Text, f.Since = name+" keeps failing on "+node+", and is not recovered", time.Unix(r.LastChange, 0).UTC()
				f.Detail = cmp.Or(r.ExitReason, render.ResultText(r.RC))
				return f, true
			case lookup.InGrace(r):
				f.Text, f.Since, f.Detail = name+" does not pass its check on "+node+", and has failed before", last.At, r.ExitReason
			}
		}
	}
	return f, f.Text != ""
}
