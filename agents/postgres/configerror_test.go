package postgres

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// The primary's configuration gets a typo, and its only replica stops. The monitor names the line, and
// commits go on as soon as it is corrected.
func TestATypoInTheServersConfiguration(t *testing.T) {
	w := newTown(t)
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.await("a replica that may", func(r Record) bool { return len(r.May) == 1 })
	path := filepath.Join(w.dir, "n1", "postgresql.conf")
	good, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	w.file(path, string(good)+"shared_buffers = 2MB\n") // needs a restart, and is no error
	w.code("n1", agents.RunningMaster)
	invalid := []string{"postgresql.conf:7: ", `"shared_buffers": "256M"`}
	w.file(path, string(good)+"shared_buffers = 256M\n")
	w.says("n1", agents.Monitor, agents.DegradedMaster, invalid...)
	w.says("n1", agents.ValidateAll, agents.ErrInstalled, invalid...)
	w.file(path, string(good)+"shared_bufers = 1\n")
	w.do("n2", agents.Stop)
	w.await("no replica may", func(r Record) bool { return len(r.May) == 0 })
	if r := w.run("n1", agents.Monitor); r.Code != agents.DegradedMaster || !strings.Contains(r.Reason, "postgresql.conf:7: unrecognized") {
		t.Errorf("monitor: %s", r)
	}
	for w.ask("n1", "SELECT count(*) FROM pg_file_settings WHERE name = 'synchronous_standby_names' AND setting = ''") == "[[0]]" {
		continue // until the agent has written the setting that the server ignores
	}
	w.file(path, string(good))
	w.ask("n1", "INSERT INTO t VALUES (1)")
	w.code("n1", agents.RunningMaster)
	w.do("n1", agents.Stop)
	w.file(path, string(good)+"shared_buffers = 256M\n")
	w.says("n1", agents.Start, agents.ErrGeneric, invalid...)
}

// Every server starts as a replica, which refuses serializable transactions.
func TestSerializableByDefault(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.configure("n1", "default_transaction_isolation = serializable")
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	s, r := w.server("n1")
	c, err := s.local(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	if row, err := c.row(t.Context(), 1, "SHOW transaction_isolation"); err != nil || row[0] != "read committed" {
		t.Errorf("the agent's session has %q, %v", row, err)
	}
}
