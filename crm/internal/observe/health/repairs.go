package health

import (
	"cmp"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// The codes of log entries on which a node's program has panicked.
const (
	EntryUnapplied finding.Code = "log-entry-unapplied"
	EntryRepaired  finding.Code = "log-entry-repaired"
)

var repairCodes = []finding.Explanation{{
	Code: EntryUnapplied,
	Meaning: "A bug prevents a node from applying an entry of the cluster log. Its resources keep running, but the node takes no orders and accepts no " +
		"changes until the cluster has repaired its state. The repair is automatic, but needs quorum and log format 11.",
	Remedy: "Restore quorum. If some members run release 0.4 or older and work normally, downgrade this node; otherwise upgrade them. Report the bug with 'crm report'.",
}, {
	Code: EntryRepaired,
	Meaning: "A bug prevented a node from applying an entry of the cluster log. The node has copied the state of a node that applied the entry. If no " +
		"node could apply it, all nodes have skipped it. The finding clears after 24 hours.",
	Remedy: "Check whether a skipped change is still needed. Report the bug with 'crm report'; the daemon's log has the stack trace.",
}}

// unappliedEntries names the entries on which a node has panicked.
func unappliedEntries(b *report.Builder) {
	report := func(code finding.Code, level finding.Level, u state.Unapplied, format string) *report.Entry {
		return b.Add(code, level, format, u.Node, u.Index, u.Command).On(u.Node).WithDetail(plain.Line(u.Cause, 160))
	}
	const stuck = "%s cannot apply log entry %d (%s) because of an internal error; its resources keep running"
	held := b.State.Repairs.Held
	if held != nil {
		own, until := held.Entry, ", and it waits for a repair"
		if own.Node = cmp.Or(b.Cluster.Self, "this node"); b.Cluster.Format != 0 && b.Cluster.Format < state.RepairFormat {
			until = "; a repair needs release 0.5 on all members"
		}
		report(EntryUnapplied, finding.Critical, own, stuck+until)
	}
	for _, u := range b.State.Latest().Repairs.Waiting {
		if held == nil || u.Node != b.Cluster.Self {
			report(EntryUnapplied, finding.Critical, u, stuck)
		}
	}
	if r := b.State.Repairs.Last; r != nil && b.Now.Sub(lookup.Time(r.At)) < 24*time.Hour {
		outcome := "it has copied the state of another node"
		if r.Skipped {
			outcome = "all nodes have skipped the entry"
		}
		report(EntryRepaired, finding.Warn, r.Entry, "%s could not apply log entry %d (%s) because of an internal error; "+outcome).WithSince(lookup.Time(r.At))
	}
}
