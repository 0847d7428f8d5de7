package postgres

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

// The watch logs in to the primary to find out why a replica receives nothing. On a busy primary, these logins
// delay that of the WAL receiver, and one that fails must not end a receiver that is still connecting.
func TestASilentReplicaLeavesThePrimaryTimeToAnswer(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.configure("n2", "log_statement = all")
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.awaitStream("n1", "n2")

	// While its startup process is stopped, a replica starts no new WAL receiver.
	startup, err := strconv.Atoi(strings.Trim(w.ask("n2", "SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'"), "[]"))
	if err != nil || syscall.Kill(startup, syscall.SIGSTOP) != nil {
		t.Fatalf("cannot stop the startup process %d: %v", startup, err)
	}
	resume := func() { _ = syscall.Kill(startup, syscall.SIGCONT) }
	defer resume()
	allowLogins := func(allow bool) {
		w.ask("n1", "UPDATE pg_authid SET rolcanlogin = "+strconv.FormatBool(allow)+" WHERE rolname = 'replicator'")
		w.ask("n1", "SELECT pg_terminate_backend(pid) FROM pg_stat_replication WHERE application_name = 'n2'")
		w.until("the watch sets or clears primary_conninfo", func() bool { return w.ask("n2", "SHOW primary_conninfo") != "[[]]" == allow })
	}
	allowLogins(false)

	began := time.Now()
	allowLogins(true)
	allowLogins(false)
	if took := time.Since(began); took < quietLimit {
		t.Errorf("the replica had only %v to connect", took)
	}

	examinations := func() int {
		log, _ := os.ReadFile(filepath.Join(w.dir, "n2", "log"))
		return bytes.Count(log, []byte("pg_ls_waldir() GROUP BY")) // only an examination asks for the timeline
	}
	began, before := time.Now(), examinations()
	allowLogins(true)
	w.until("the watch has examined the replica twice", func() bool { return examinations() >= before+2 })
	if took := time.Since(began); took < 2*quietLimit {
		t.Errorf("the watch has examined the replica twice within %v", took)
	}
	resume()
	w.awaitStream("n1", "n2")
}
