package health

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// A stop or a notification is slow once it has taken slowStop and a quarter of its timeout. Every operation
// is slow after slowAtLast: a start that hangs serves nobody, and has not failed until its timeout. A probe, or the stop
// of a restart, is slow after slowOutage: a cleanup or a new daemon may have forgotten the failure that would tell of the outage.
const (
	slowOutage = 5 * time.Second
	slowStop   = 10 * time.Second
	slowAtLast = 30 * time.Second
)

var mayBeSlow = map[string]string{
	policy.TaskStop: "stop", policy.TaskNotify: "notification", policy.TaskStart: "start", policy.TaskPromote: "promotion", policy.TaskDemote: "demotion",
}

// slowOperations warns of those that may time out, while a person can still prevent that: a failed stop
// can cost the node, and a whole clone waits for a notification.
func (b *statusBuilder) slowOperations() {
	if !b.cluster.Quorum { // no result reaches the log, so what is pending there may be long over
		return
	}
	for _, id := range mapkeys.Sorted(b.state.Pending) {
		op := b.state.Pending[id]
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
		if n := b.state.Nodes[op.Node]; what == "" || n == nil || n.Phase != state.PhaseMember || b.now.Sub(began) < slow {
			continue
		}
		risk := ""
		if b.out.Options.Fencing && op.Action.Task == policy.TaskStop {
			risk = ", which can get " + op.Node + " fenced"
		}
		b.warn("the %s of %s on %s is under way since %s, and fails at %s%s: 'journalctl -u holdfast' there may tell what it waits for",
			what, state.BaseName(op.Action.Resource), op.Node, began.Format(lookup.TimeFormat), began.Add(limit).Format("15:04:05"), risk)
	}
}

// ofHeldPromotions finds the clones that have no promoted instance because a start takes long: a promotion waits for all starts.
func (b *statusBuilder) ofHeldPromotions() (out []apitypes.Finding) {
	told := map[string]bool{}
	for _, id := range mapkeys.Sorted(b.state.Pending) {
		op := b.state.Pending[id]
		name := state.BaseName(op.Action.Resource)
		if op.Action.Task == policy.TaskStart && name != op.Action.Resource && b.now.Sub(lookup.Time(op.At)) >= slowStop && !told[name] && b.awaitsPromotion(name) {
			told[name], out = true, append(out, apitypes.Finding{
				Kind: apitypes.FindingOther, Critical: true, Resource: name, Node: op.Node, Text: name + " has no promoted instance until its start on " + op.Node + " has ended",
			})
		}
	}
	return out
}
