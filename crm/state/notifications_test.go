package state

import (
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func (h *history) notification(kind string) string {
	op := order("notify", "a", "db", policy.TaskNotify, 0)
	op.Action.Detail = kind
	return h.begin(op)
}

func TestLifetimeOfAFailedNotification(t *testing.T) {
	var h *history
	run := func(task string) { h.result(h.begin(order(task, "a", "db", task, 0)), "a", "db", 0) }
	notify := func(kind string, rc int64, format uint64) {
		h.must(Command{Log: format, Result: &Result{Op: h.notification(kind), Node: "a", Incarnation: 1, Resource: "db", Record: policy.OpRecord{RC: rc}}})
	}
	for what, x := range map[string]struct {
		then func()
		want string
	}{
		"a probe":               {func() { run(policy.TaskMonitor) }, "post-promote"},
		"another kind succeeds": {func() { notify("pre-start", 0, 10) }, "post-promote"},
		"no notify action":      {func() { notify("pre-start", 3, 10) }, "post-promote"},
		"an older log format":   {func() { notify("pre-start", 1, 9) }, "post-promote"},
		"an automatic cleanup":  {func() { h.must(Command{Cleanup: &Cleanup{}}) }, "post-promote"},
		"a timeout":             {func() { h.must(Command{Log: 10, Expire: &Expire{Op: h.notification("pre-start")}}) }, "pre-start"},
		"the same succeeds":     {func() { notify("post-promote", 0, 10) }, ""},
		"a stop":                {func() { run(policy.TaskStop) }, ""},
		"a restart":             {func() { run(policy.TaskStop); run(policy.TaskStart) }, ""},
		"a cleanup":             {func() { h.must(Command{Cleanup: &Cleanup{Look: true}}) }, ""},
	} {
		h = begin(t)
		h.join("a", 1, 1)
		run(policy.TaskStart)
		notify("post-promote", 1, 10)
		x.then()
		n := h.s.Nodes["a"]
		if got, _ := n.History["db"].FailedNotification(); got != x.want || len(n.Failures) > 0 || anyFailed(n.History["db"]) {
			t.Errorf("%s: got %q, want %q; failures: %v", what, got, x.want, n.Failures)
		}
	}
}
