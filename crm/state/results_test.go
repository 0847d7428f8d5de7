package state

import (
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

// A node has stopped a service and its disk without quorum, and the leader decides between the two reports.
func TestAnOrderIsRefusedIfItsNodeHasMeanwhileReportedAStop(t *testing.T) {
	for format, refused := range map[uint64]bool{10: false, 11: true} {
		h := begin(t)
		h.join("n1", 1, 1)
		h.join("n2", 1, 1)
		h.result(h.begin(order("disk_start_0@n1", "n1", "disk", policy.TaskStart, 0)), "n1", "disk", 0)
		seen := h.index
		stopped := policy.OpRecord{TransitionID: int64(seen), RC: 7, ExitReason: StoppedAlone}
		h.must(Command{Log: format, Result: &Result{Node: "n1", Incarnation: 1, Resource: "disk", Alone: true, Record: stopped}})
		start := func(resource, node string) Command {
			return Command{Begin: &Begin{Seen: seen, Ops: []Operation{order(resource+"_start_0@"+node, node, resource, policy.TaskStart, 0)}}}
		}
		if out := h.apply(start("service", "n1")); (out.Refused != nil) != refused {
			t.Errorf("format %d: the start has the refusal %v", format, out.Refused)
		}
		h.must(start("other", "n2"))
	}
}
