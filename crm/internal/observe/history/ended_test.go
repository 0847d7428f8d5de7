package history

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// What ends without a result of its own has a line all the same: an operation under a daemon that
// crashes, and what ran on a lost node.
func TestWhatEndsWithoutAResult(t *testing.T) {
	l := &story{t: t, s: state.New()}
	l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
	l.run("n1", policy.Action{Resource: "db", Task: policy.TaskStart}, policy.OpRecord{})
	l.apply(state.Command{Begin: &state.Begin{Seen: l.s.Index, Ops: []state.Operation{{
		Key: "db_promote_0", Node: "n1", Action: policy.Action{Resource: "db", HistoryID: "db", Task: policy.TaskPromote},
	}}}})
	l.told()
	l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 2, Crashed: true}})
	want := "the daemon of node n1 was restarted: the previous daemon crashed or was killed\n" +
		"promote of db on n1 has no result: the node's daemon exited during the operation"
	if got := l.told(); got != want {
		t.Errorf("after a crash:\n%s", got)
	}
	l.run("n1", policy.Action{Resource: "db", Task: policy.TaskMonitor, ExpectedRC: 7}, policy.OpRecord{RC: 8})
	if got := l.told(); got != "found db running on n1" {
		t.Errorf("after the probe: %s", got)
	}
	l.apply(state.Command{Lost: &state.Lost{Node: "n1", Boot: 1, Why: "silent"}})
	if got := l.told(); got != "node n1 is lost: silent; it ran db (promoted)" {
		t.Errorf("after the loss: %s", got)
	}
}

func TestOnlyAFailedNotificationIsTold(t *testing.T) {
	l := &story{t: t, s: state.New()}
	l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
	l.told()
	notify := policy.Action{Resource: "db", Task: policy.TaskNotify, Detail: "pre-promote"}
	l.run("n1", notify, policy.OpRecord{})
	l.run("n1", notify, policy.OpRecord{RC: 1, Status: policy.OpTimeout})
	if got := l.told(); got != "notification of db on n1 (pre-promote) failed: timed out" {
		t.Error(got)
	}
}
