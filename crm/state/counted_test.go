package state

import (
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

// reporting is a cluster of the node a. order begins an operation of web there, and report answers it.
func reporting(t *testing.T) (node func() *Node, order func(task string, interval int64) string, report func(op string, rec policy.OpRecord)) {
	s := New()
	apply := func(c Command) Outcome {
		t.Helper()
		data, err := c.Encode()
		if err != nil {
			t.Fatal(err)
		}
		next, out := Apply(s, Entry{Index: s.Index + 1, Term: 1, Data: data})
		if s = next; out.Refused != nil {
			t.Fatal(out.Refused)
		}
		return out
	}
	order = func(task string, interval int64) string {
		a := policy.Action{ID: task, Kind: policy.ResourceAction, Task: task, IntervalMS: interval, Resource: "web", HistoryID: "web", Node: "a"}
		return apply(Command{Begin: &Begin{Seen: s.Index, Ops: []Operation{{Key: task, Node: "a", Action: a, Remember: true}}}}).Ops[0]
	}
	report = func(op string, rec policy.OpRecord) {
		apply(Command{Result: &Result{Op: op, Node: "a", Incarnation: 1, Resource: "web", Record: rec}})
	}
	apply(Command{Join: &Join{Node: "a", Boot: 1, Incarnation: 1}})
	return func() *Node { return s.Nodes["a"] }, order, report
}

// A service dies right after its start. Its watch reports that, and so does the first result of
// its monitor: it is one failure.
func TestOneDeathIsCountedOnce(t *testing.T) {
	node, order, report := reporting(t)
	report(order(policy.TaskStart, 0), policy.OpRecord{})
	start, _ := node().History["web"].LastRecord("web")
	monitor := order(policy.TaskMonitor, 5000)
	report("", policy.OpRecord{RC: 7, TransitionID: start.TransitionID})
	report(monitor, policy.OpRecord{RC: 7})
	if f := node().Failures; len(f) != 1 || f["web#"+Noticed+"_0"].Count != 1 {
		t.Errorf("failures: %+v", f)
	}
}

// A demotion that finds the primary dead is a failure only if nobody has reported that death.
func TestADeadPrimaryIsCountedOnce(t *testing.T) {
	for _, first := range []string{policy.TaskMonitor, policy.TaskDemote} {
		node, order, report := reporting(t)
		report(order(policy.TaskStart, 0), policy.OpRecord{})
		report(order(policy.TaskPromote, 0), policy.OpRecord{})
		if first == policy.TaskMonitor {
			report(order(policy.TaskMonitor, 5000), policy.OpRecord{RC: 7})
		}
		report(order(policy.TaskDemote, 0), policy.OpRecord{RC: 7})
		if n := node(); len(n.Failures) != 1 || n.History["web"].Records[lastFailureID("web")].Operation != first {
			t.Errorf("found by %s: %+v, %+v", first, n.Failures, n.History["web"].Records)
		}
	}
}
