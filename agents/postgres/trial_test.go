package postgres

import (
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

func TestTrialCommits(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	reports := func(code agents.Code, text string) {
		t.Helper()
		w.until("the primary reports: "+text, func() bool {
			r := w.run("n1", agents.Monitor)
			return r.Code == code && strings.Contains(r.Reason, text)
		})
	}
	w.configure("n1", "synchronous_commit = remote_apply")
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.await("n2 may take over", func(r Record) bool { return len(r.May) == 1 })

	w.ask("n2", "SELECT pg_wal_replay_pause()")
	reports(agents.DegradedMaster, "trial commit has not finished")
	w.ask("n2", "SELECT pg_wal_replay_resume()")
	reports(agents.RunningMaster, "")

	// Both servers show a replica with a frozen receiver as streaming.
	w.do("n3", agents.Start)
	w.awaitStream("n1", "n3")
	pid, err := strconv.Atoi(strings.Trim(w.ask("n3", "SELECT pid FROM pg_stat_wal_receiver"), "[]"))
	if err != nil || syscall.Kill(pid, syscall.SIGSTOP) != nil {
		t.Fatal("cannot freeze the receiver", err)
	}
	reports(agents.DegradedMaster, "n3 is connected, but has not received")
	if err := syscall.Kill(pid, syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	reports(agents.RunningMaster, "")

	w.do("n3", agents.Stop)
	w.await("n2 may take over", func(r Record) bool { return r.allows("n2") })
	w.ask("n2", "SELECT pg_wal_replay_pause()")
	reports(agents.DegradedMaster, "trial commit has not finished")
	w.watches["n1"]()
	if remark := w.says("n1", agents.Demote, agents.OK, ""); remark != "" {
		t.Error("the waiting commit has hindered the demotion:", remark)
	}
}
