package state

import (
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

// A service dies right after its start. Its watch reports that, and so does the first result of
// its monitor: it is one failure.
func TestOneDeathIsCountedOnce(t *testing.T) {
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
	order := func(task string, interval int64) string {
		a := policy.Action{ID: task, Kind: policy.ResourceAction, Task: task, IntervalMS: interval, Resource: "web", HistoryID: "web", Node: "a"}
		return apply(Command{Begin: &Begin{Seen: s.Index, Ops: []Operation{{Key: task, Node: "a", Action: a, Remember: true}}}}).Ops[0]
	}
	report := func(op string, rec policy.OpRecord) {
		apply(Command{Result: &Result{Op: op, Node: "a", Incarnation: 1, Resource: "web", Record: rec}})
	}
	apply(Command{Join: &Join{Node: "a", Boot: 1, Incarnation: 1}})
	report(order(policy.TaskStart, 0), policy.OpRecord{})
	start, _ := s.Nodes["a"].History["web"].LastRecord("web")
	monitor := order(policy.TaskMonitor, 5000)
	report("", policy.OpRecord{RC: 7, TransitionID: start.TransitionID})
	report(monitor, policy.OpRecord{RC: 7})
	if f := s.Nodes["a"].Failures; len(f) != 1 || f["web#"+Noticed+"_0"].Count != 1 {
		t.Errorf("failures: %+v", f)
	}
}
