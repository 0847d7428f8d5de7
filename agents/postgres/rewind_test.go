package postgres

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// A former primary returns from a snapshot whose WAL ends before its successor's timeline begins.
func TestARevertedFormerPrimaryCatchesUp(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.await("n2 is synchronous", func(r Record) bool { return len(r.May) == 1 })
	revert := w.snapshot("n1")
	w.ask("n1", "INSERT INTO t SELECT generate_series(1, 10)")
	w.kill("n1")
	w.do("n1", agents.Stop)
	w.do("n2", agents.Promote)
	revert(false)
	w.do("n1", agents.Start)
	w.awaitStream("n2", "n1")
	w.answers("n1", "SELECT count(*) FROM t", "[[10]]")
}

// The new primary has recycled the segment with the last common checkpoint.
func TestDataIsCopiedIfTheRewindLacksWAL(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.configure("n2", "wal_keep_size = 0")
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.await("n2 is synchronous", func(r Record) bool { return len(r.May) == 1 })
	w.ask("n1", "INSERT INTO t VALUES (1)")
	w.kill("n1")
	w.do("n1", agents.Stop)
	w.do("n2", agents.Promote)
	w.ask("n2", "SET synchronous_commit = local; INSERT INTO t VALUES (2); SELECT pg_switch_wal(); CHECKPOINT; CHECKPOINT")
	w.do("n1", agents.Start)
	w.awaitStream("n2", "n1")
	w.answers("n1", "SELECT count(*) FROM t", "[[2]]")
}

// The planner expects 50 million rows from the query with which pg_rewind lists the files. Compiling that query
// takes the new primary much longer than running it.
func TestARewindCompilesNoQuery(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.configure("n2", "session_preload_libraries = auto_explain\nauto_explain.log_min_duration = 0")
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.await("n2 is synchronous", func(r Record) bool { return len(r.May) == 1 })
	w.kill("n1")
	w.do("n1", agents.Stop)
	w.do("n2", agents.Promote)
	w.do("n1", agents.Start)
	w.awaitStream("n2", "n1")
	log, err := os.ReadFile(filepath.Join(w.dir, "n2", "log"))
	if listed, compiled := bytes.Contains(log, []byte("WITH RECURSIVE files")), bytes.Contains(log, []byte("JIT:")); !listed || compiled {
		t.Fatalf("files listed: %v, query compiled: %v, error: %v", listed, compiled, err)
	}
}
