package postgres

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// The stories share a primary whose pg_wal is a link, and its replica.
func TestWhatASwitchLeavesBehind(t *testing.T) {
	w := newTown(t)
	wal, disk := filepath.Join(w.dir, "n1", "data", "pg_wal"), filepath.Join(w.dir, "n1", "wal")
	if err := errors.Join(os.Rename(wal, disk), os.Symlink(disk, wal)); err != nil {
		t.Fatal(err)
	}
	w.do("n1", agents.Start)
	w.do("n2", agents.Start)
	w.do("n1", agents.Promote)
	w.await("a replica that may", func(r Record) bool { return len(r.May) == 1 })
	w.says("n2", agents.ValidateAll, agents.OK, "a link to "+disk+" on n1")

	w.ask("n1", "SELECT pg_create_physical_replication_slot('archive', true)")
	w.says("n1", agents.ValidateAll, agents.OK, "replication slots (archive) remain on this node after a failover")
	w.do("n1", agents.Demote)
	w.promoteWithoutItsSession("n2")
	w.until("the former primary follows", func() bool { return w.run("n1", agents.Monitor).Code == agents.OK })
	w.says("n1", agents.ValidateAll, agents.OK, "pg_drop_replication_slot('archive')")

	w.do("n1", agents.Stop)
	if err := os.Rename(filepath.Dir(wal), filepath.Dir(wal)+".old"); err != nil {
		t.Fatal(err)
	}
	w.do("n1", agents.Start)
	w.until("the copy is reported", func() bool { return strings.Contains(w.run("n1", agents.Monitor).Reason, "pg_wal was a link to "+disk) })
	if err := os.Remove(walNote(filepath.Dir(wal))); err != nil {
		t.Fatal(err)
	}
	w.reports("n1", agents.OK, "")
}

// promoteWithoutItsSession ends the session of a promotion that waits for the recovery to end.
func (w *town) promoteWithoutItsSession(node string) {
	w.watches[node]()
	startup, err := strconv.Atoi(strings.Trim(w.ask(node, "SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'"), "[]"))
	if err != nil || syscall.Kill(startup, syscall.SIGSTOP) != nil {
		w.t.Fatalf("the startup process %d is not stopped: %v", startup, err)
	}
	done := make(chan agents.Result, 1)
	go func() { done <- w.run(node, agents.Promote) }()
	w.answers(node, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE query = 'SELECT pg_is_in_recovery()'", "[[t]]")
	if err := syscall.Kill(startup, syscall.SIGCONT); err != nil {
		w.t.Fatal(err)
	}
	if r := <-done; r.Code != agents.OK {
		w.t.Fatalf("the promotion: %s", r)
	}
	w.do(node, agents.Promote) // for its watch
}
