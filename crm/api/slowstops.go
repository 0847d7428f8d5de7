package api

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A stop or a notification is slow once it has taken this long and a quarter of its timeout.
const slowStop = 10 * time.Second

// slowStops warns of stops that may time out, while a person can still prevent that: a failed stop
// can cost the node. It warns of slow notifications too, for which a whole clone waits.
func (b *statusBuilder) slowStops() {
	if !b.cluster.Quorum { // no result reaches the log, so what is pending there may be long over
		return
	}
	for _, id := range sortedKeys(b.state.Pending) {
		op := b.state.Pending[id]
		began, limit := milli(op.At), time.Duration(op.Action.TimeoutMS)*time.Millisecond
		what := map[string]string{policy.TaskStop: "stop", policy.TaskNotify: "notification"}[op.Action.Task]
		if n := b.state.Nodes[op.Node]; what == "" || n == nil || n.Phase != state.PhaseMember || b.now.Sub(began) < max(slowStop, limit/4) {
			continue
		}
		risk := ""
		if b.out.Options.Fencing && op.Action.Task == policy.TaskStop {
			risk = ", which can get " + op.Node + " fenced"
		}
		b.warn("the %s of %s on %s is under way since %s, and fails at %s%s: 'journalctl -u holdfast' there may tell what it waits for",
			what, state.BaseName(op.Action.Resource), op.Node, began.Format(clock), began.Add(limit).Format("15:04:05"), risk)
	}
}
