package postgres

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// A replica waits for its first copy with a wrong password, and a monitor brings the right one. That
// shows neither in the server's settings nor in its log.
func TestThePasswordOfAFirstCopy(t *testing.T) {
	const password = `hidden:a\b 'c`
	t.Parallel()
	w := newTown(t)
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.ask("n1", `SET password_encryption = 'scram-sha-256'; ALTER ROLE replicator PASSWORD 'hidden:a\b ''c'`)
	w.do("n2", agents.Start)
	w.reports("n2", agents.Degraded, "password authentication failed")
	monitor := w.request("n2", agents.Monitor)
	monitor.Params["replication-password"] = password
	w.agents["n2"].Run(t.Context(), monitor)
	w.await("the replica follows", func(r Record) bool { return len(r.May) == 1 })
	w.until("the old reason is gone", func() bool { return w.agents["n2"].Run(t.Context(), monitor).Code == agents.OK })
	log, err := os.ReadFile(filepath.Join(w.dir, "n2", "log"))
	if err != nil {
		t.Fatal(err)
	}
	if text := w.ask("n2", "SHOW primary_conninfo") + string(log); strings.Contains(text, "hidden") {
		t.Errorf("the password shows in %s", text)
	}
}
