package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// outages finds what has failed and does not serve again, although the cluster may count it as started: its recovery
// is not over, the restart has not helped, or its on-fail is "ignore". It leaves out what has a critical finding already.
func outages(b *report.Builder) {
	failures := map[string][]apitypes.Failure{}
	for _, f := range b.Out.Failures {
		failures[state.BaseName(f.Resource)] = append(failures[state.BaseName(f.Resource)], f)
	}
	for _, f := range b.Found.At(finding.Critical) {
		delete(failures, state.BaseName(f.Resource))
	}
	for _, name := range mapkeys.Sorted(failures) {
		outageOf(b, name, failures[name])
	}
}

// pendingRecoveries finds services that do not serve although no operation has failed: a clone without a
// promoted instance, and a resource that has not started since a fencing. A planned recovery is not health.
func pendingRecoveries(b *report.Builder) {
	if !b.Cluster.Quorum {
		return
	}
	told := lookup.FenceDevices(b.State)
	for _, f := range b.Found.At(finding.Critical) {
		told[state.BaseName(f.Resource)] = true
	}
	var fenced state.FenceRecord
	for _, f := range b.State.FenceLog {
		if f.OK && f.Ended > b.State.Config.At && b.Now.Sub(lookup.Time(f.Ended)) < recoveryOfRole {
			fenced = f
		}
	}
	awaited := awaitedRoles(b)
	for _, name := range mapkeys.Sorted(awaited) {
		switch {
		case told[name] || serves(b, name, awaited[name]):
		case awaited[name] == policy.RolePromoted && awaitsPromotion(b, name):
			b.Critical(PromotionWaits, "%s has no promoted instance yet", name).About(name, "")
		case fenced.OK && !endedSince(b, name, fenced.Begun):
			b.Critical(Down, "%s has not started since %s was fenced", name, fenced.Target).About(name, "").WithSince(lookup.Time(fenced.Begun))
		}
	}
}

// endedSince reports whether a primitive was stopped or demoted after a time in Unix milliseconds, or is being so.
func endedSince(b *report.Builder, name string, at int64) bool {
	return lastEnded(b.State, name).Unix() >= at/1000 || slices.ContainsFunc(b.Placed[name], func(p policy.Placement) bool { return decide.Ends(p.Pending) })
}

// outageOf judges one primitive. It is critical unless another instance serves and nothing is tied to the failed one.
func outageOf(b *report.Builder, name string, failures []apitypes.Failure) {
	instances := b.Placed[name]
	if slices.ContainsFunc(instances, func(p policy.Placement) bool { return p.Disabled || p.Orphaned }) || b.Out.Options.StopAll {
		return
	}
	promoted := slices.ContainsFunc(instances, func(p policy.Placement) bool { return p.Role == policy.RolePromoted })
	last := slices.MaxFunc(failures, func(x, y apitypes.Failure) int { return x.At.Compare(y.At) })
	var failing finding.List
	served, recovering := false, b.Now.Sub(last.At) < recoveryOfRole && awaitsPromotion(b, name)
	leaderless := recovering
	for _, p := range instances {
		if !lookup.Running(p) {
			continue
		}
		if p.Failed {
			recovering = true
		} else if f, ok := failingOn(b, name, p.Node, last); ok {
			failing = append(failing, f)
		} else if !leaderless && (!promoted || p.Role == policy.RolePromoted) {
			served = true
		}
	}
	switch held, node := withFailedInstance(b, name, failing); {
	case served && !promoted && held != "":
		b.Critical(InstanceFailed, "%s has failed on %s, and %s may be unavailable until it is recovered", name, node, held).About(name, node).WithSince(last.At)
	case served: // degraded tells of an instance within its grace
		b.Found = append(b.Found, failing.Of(Failing)...)
	case len(failing) > 0:
		for _, f := range failing {
			f.Code, f.Level = Failing, finding.Critical
			b.Found = append(b.Found, f)
		}
	case recovering || triesAgain(b, name, failures):
		b.Critical(Down, "%s is down after a failure", name).About(name, last.Node).WithSince(last.At).WithDetail(joinCause(last.Result, last.Reason))
	}
}

// withFailedInstance finds a single resource that must run with a primitive's clone, and is on the node of a failed instance
// or waits for its recovery. The clients of such an address reach no other instance.
func withFailedInstance(b *report.Builder, name string, failing finding.List) (resource, node string) {
	c := b.State.Config.Policy
	for _, failed := range b.Placed[name] {
		if !lookup.Running(failed) || !failed.Failed && !slices.ContainsFunc(failing, func(f finding.Finding) bool { return f.Node == failed.Node }) {
			continue
		}
		for _, tie := range state.Ties(c) {
			if !tie.Mandatory || tie.Apart || !state.Descendants(state.FindResource(c, tie.With))[name] {
				continue
			}
			for _, part := range mapkeys.Sorted(state.Descendants(state.FindResource(c, tie.Resource))) {
				if at := b.Placed[part]; len(at) == 1 && (at[0].Node == failed.Node || failed.Failed && !lookup.Running(at[0]) && !at[0].Disabled) {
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

// awaitsPromotion reports whether an instance of a primitive is to be promoted, and none is yet.
func awaitsPromotion(b *report.Builder, name string) bool {
	leads := func(p policy.Placement) bool {
		return p.Role == policy.RolePromoted && state.BaseName(p.Resource) == name
	}
	return slices.ContainsFunc(b.Decision.Plan.Placement, leads) &&
		!slices.ContainsFunc(b.Placed[name], func(p policy.Placement) bool { return leads(p) && p.Pending != policy.TaskPromote })
}

// triesAgain reports whether a start is under way or decided after one has failed, or soon after another failure.
func triesAgain(b *report.Builder, name string, failures []apitypes.Failure) bool {
	return slices.ContainsFunc(failures, func(f apitypes.Failure) bool { return f.Operation == policy.TaskStart || b.Now.Sub(f.At) < recovery }) &&
		(slices.ContainsFunc(b.Placed[name], func(p policy.Placement) bool { return p.Pending == policy.TaskStart }) ||
			slices.ContainsFunc(b.Out.Next, func(a policy.Action) bool {
				return a.Task == policy.TaskStart && state.BaseName(a.Resource) == name
			}))
}

// failingOn tells of an instance that counts as running, if the latest result of one of its
// monitors or checks is bad.
func failingOn(b *report.Builder, name, node string, last apitypes.Failure) (finding.Finding, bool) {
	f := finding.Finding{Level: finding.Warn, Resource: name, Node: node}
	n := b.Failed.Nodes[node]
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
				f.Code, f.Text, f.Since = Failing, name+" keeps failing on "+node+", and is not recovered", time.Unix(r.LastChange, 0).UTC()
				f.Detail = cmp.Or(r.ExitReason, render.ResultText(r.RC))
				return f, true
			case lookup.InGrace(r):
				f.Code, f.Text, f.Since, f.Detail = CheckNotPassed, name+" does not pass its check on "+node+", and has failed before", last.At, r.ExitReason
			}
		}
	}
	return f, f.Code != ""
}
