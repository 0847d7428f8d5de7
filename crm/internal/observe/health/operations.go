package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// listOperations lists what is in flight, and what is decided and not held back.
func listOperations(b *report.Builder) {
	flight := map[string]bool{}
	for _, id := range mapkeys.Sorted(b.State.Pending) {
		op := b.State.Pending[id]
		flight[op.Key] = true
		b.Out.Pending = append(b.Out.Pending, Operation(op))
	}
	slices.SortStableFunc(b.Out.Pending, func(x, y apitypes.Operation) int { return x.Since.Compare(y.Since) })
	held := lookup.HeldIn(b.Decision)
	for _, a := range lookup.RealActions(b.Decision.Plan) {
		if !flight[a.ID] && !held(a) {
			b.Out.Next = append(b.Out.Next, a)
		}
	}
}

// Operation describes an operation in flight, without its parameters.
func Operation(op *state.Operation) apitypes.Operation {
	a := op.Action
	a.Params, a.Meta = nil, nil
	return apitypes.Operation{
		ID: op.ID, Task: a.Task, Resource: a.Resource, Node: op.Node, Text: render.ActionText(a), Interval: a.IntervalMS,
		Since: lookup.Time(op.At), Deadline: lookup.Time(op.Deadline), Index: op.Index,
	}
}

// The times after which an operation is slow.
const (
	slowOutage = 5 * time.Second  // a probe, or the stop of a restart: the service may be down without a failure on record
	slowStop   = 10 * time.Second // a stop or a notification, if it has also used a quarter of its timeout
	slowAtLast = 30 * time.Second // any operation: a start that hangs fails only at its timeout
)

var mayBeSlow = map[string]string{
	policy.TaskStop: "stop", policy.TaskNotify: "notification", policy.TaskStart: "start", policy.TaskPromote: "promotion", policy.TaskDemote: "demotion",
}

// slowOperations warns of those that may time out, while a person can still prevent that: a failed stop
// can cost the node, and a whole clone waits for a notification.
func slowOperations(b *report.Builder) {
	if !b.Cluster.Quorum { // no result reaches the log, so what is pending there may be long over
		return
	}
	for _, id := range mapkeys.Sorted(b.State.Pending) {
		op := b.State.Pending[id]
		began, limit := lookup.Time(op.At), time.Duration(op.Action.TimeoutMS)*time.Millisecond
		what, slow := mayBeSlow[op.Action.Task], slowAtLast
		if op.Action.Task == policy.TaskStop || op.Action.Task == policy.TaskNotify {
			slow = min(slow, max(slowStop, limit/4))
		}
		if op.Action.Task == policy.TaskMonitor && op.Action.IntervalMS == 0 {
			what, slow = "probe", slowOutage
		} else if op.Action.Task == policy.TaskStop && op.Returns {
			slow = slowOutage
		}
		if n := b.State.Nodes[op.Node]; what == "" || n == nil || n.Phase != state.PhaseMember || b.Now.Sub(began) < slow {
			continue
		}
		risk := ""
		if fences(b) && op.Action.Task == policy.TaskStop {
			risk = ", which can get " + op.Node + " fenced"
		}
		b.Warn(OperationSlow, "the %s of %s on %s has been running since %s, and times out at %s%s: see 'journalctl -u holdfast' on that node",
			what, state.BaseName(op.Action.Resource), op.Node, began.Format(lookup.TimeFormat), began.Add(limit).Format("15:04:05"), risk).
			About(state.BaseName(op.Action.Resource), op.Node).WithSince(began)
	}
}

// failedNotifications warns once for each instance that has missed a notification.
func failedNotifications(b *report.Builder) {
	for _, node := range mapkeys.Sorted(b.State.Nodes) {
		n := b.State.Nodes[node]
		for _, name := range mapkeys.Sorted(n.History) {
			if kind, rec := n.History[name].FailedNotification(); kind != "" && n.Phase == state.PhaseMember {
				b.Warn(NotifyFailed, "the %s notification of %s failed on %s: %s", kind, name, node, cmp.Or(rec.ExitReason, lookup.NotificationResult(rec))).
					About(state.BaseName(name), node)
			}
		}
	}
}

// waitingPromotions finds the clones that have no promoted instance because a start takes long: a promotion waits for all starts.
func waitingPromotions(b *report.Builder) {
	told := map[string]bool{}
	for _, id := range mapkeys.Sorted(b.State.Pending) {
		op := b.State.Pending[id]
		name := state.BaseName(op.Action.Resource)
		if op.Action.Task == policy.TaskStart && name != op.Action.Resource && b.Now.Sub(lookup.Time(op.At)) >= slowStop && !told[name] && awaitsPromotion(b, name) {
			told[name] = true
			b.Critical(PromotionWaits, "%s has no promoted instance until its start on %s has finished", name, op.Node).About(name, op.Node)
		}
	}
}
