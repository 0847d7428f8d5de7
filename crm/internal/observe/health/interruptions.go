package health

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Invariant: the health is not OK while a service that the configuration wants has been away for ten seconds.
// Failures, blocked actions and lost nodes have findings of their own. These two cover what people ask for.

// stoppedByHand finds what a command keeps from serving against the configuration. As with a standby, that is meant
// for a while, and easily forgotten.
func stoppedByHand(b *report.Builder) {
	if b.Out.Options.StopAll {
		b.Warn(StoppedByHand, "all resources are stopped (stop-all-resources=true)").WithFix("crm configure property stop-all-resources=false")
	}
	for _, m := range b.Out.Manual {
		role := b.State.Settings.Resources[m.Object].TargetRole
		if m.ID != "target-role-"+m.Object || role != string(policy.RoleStopped) && role != string(policy.RoleUnpromoted) {
			continue
		}
		if r := state.FindResource(b.State.Config.Policy, m.Object); r != nil && !strings.EqualFold(static.Lookup(r.Meta, "target-role").Any(), role) {
			b.Warn(StoppedByHand, "%s", m.Text).About(m.Object, "").WithSince(m.At).WithFix(m.Undo)
		}
	}
}

// longInterruptions finds the resource that has waited longest for its start or promotion while no instance serves.
// A graver finding, or a slow operation, tells of that already.
func longInterruptions(b *report.Builder) {
	if !b.Cluster.Quorum || len(b.Found.At(finding.Critical)) > 0 || b.Found.Has(OperationSlow) {
		return
	}
	awaited, since := awaitedRoles(b), map[string]time.Time{}
	for _, op := range slices.Backward(b.Out.Pending) { // the oldest one last
		if state.Changes(op.Task) {
			since[state.BaseName(op.Resource)] = op.Since
		}
	}
	longest, began := "", b.Now.Add(-slowOutage)
	for _, name := range mapkeys.Sorted(awaited) {
		if serves(b, name, awaited[name]) {
			continue
		}
		for _, at := range []time.Time{since[name], lastEnded(b.State, name)} {
			if !at.IsZero() && at.Before(began) {
				longest, began = name, at
			}
		}
	}
	if longest != "" {
		b.Warn(Interrupted, "%s has been unavailable since %s, and is being recovered", longest, began.Format(lookup.TimeFormat)).About(longest, "").WithSince(began)
	}
}

// awaitedRoles returns the role of each primitive whose start or promotion is decided or in progress.
func awaitedRoles(b *report.Builder) map[string]policy.Role {
	awaited := map[string]policy.Role{}
	await := func(task, resource string) {
		if name := state.BaseName(resource); task == policy.TaskPromote {
			awaited[name] = policy.RolePromoted
		} else if task == policy.TaskStart && awaited[name] == "" {
			awaited[name] = policy.RoleStarted
		}
	}
	for _, a := range b.Out.Next {
		await(a.Task, a.Resource)
	}
	for _, op := range b.Out.Pending {
		await(op.Task, op.Resource)
	}
	return awaited
}

// serves reports whether an instance of a primitive runs, promoted if that is the role, and is not being changed.
func serves(b *report.Builder, name string, role policy.Role) bool {
	return slices.ContainsFunc(b.Placed[name], func(p policy.Placement) bool {
		return lookup.Running(p) && (p.Pending == "" || !state.Changes(p.Pending)) && (role != policy.RolePromoted || p.Role == role)
	})
}

// lastEnded is when a primitive was last stopped or demoted on any node; zero if that is not known.
func lastEnded(s *state.State, name string) (at time.Time) {
	for _, n := range s.Nodes {
		for _, instance := range []string{name, name + ":0"} {
			h := n.History[instance]
			if h == nil {
				continue
			}
			last, _ := h.LastRecord(instance)
			if t := time.Unix(last.LastChange, 0).UTC(); (last.Operation == policy.TaskStop || last.Operation == policy.TaskDemote) && last.LastChange > 0 && t.After(at) {
				at = t
			}
		}
	}
	return at
}
