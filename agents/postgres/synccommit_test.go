package postgres

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// configure appends a line to a node's postgresql.conf.
func (w *town) configure(node, line string) {
	w.t.Helper()
	path := filepath.Join(w.dir, node, "postgresql.conf")
	old, err := os.ReadFile(path)
	if err != nil {
		w.t.Fatal(err)
	}
	w.file(path, string(old)+line+"\n")
}

// Neither postgresql.conf nor ALTER SYSTEM lets commits pass the replica. A stricter level is kept.
func TestSynchronousCommitIsEnforced(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	is := func(level string) func() bool {
		return func() bool { // the agent's own sessions have a level of their own
			return w.ask("n1", "SELECT setting FROM pg_file_settings WHERE name = 'synchronous_commit' ORDER BY seqno DESC LIMIT 1") == "[["+level+"]]"
		}
	}
	w.configure("n1", "synchronous_commit = local")
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	if !is("on")() {
		t.Error("postgresql.conf has lowered synchronous_commit")
	}
	w.ask("n1", "ALTER SYSTEM SET synchronous_commit = off")
	w.until("ALTER SYSTEM is undone", is("on"))
	if err := os.Mkdir(filepath.Join(w.dir, "n1", "conf.d"), 0o755); err != nil {
		t.Fatal(err)
	}
	w.file(filepath.Join(w.dir, "n1", "conf.d", "a.conf"), "Synchronous_Commit = 'Remote_Apply'\r\n")
	w.configure("n1", "include_dir 'conf.d'")
	w.until("the stricter level applies", is("remote_apply"))
}
