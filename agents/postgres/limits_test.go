package postgres

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

// Limits are lowered on all nodes, and all are restarted. The database comes back with the lower values on
// the primary, and the replica asks for the restart that gives them to it.
func TestLoweredLimits(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	follows := func(r Record) bool { return len(r.May) == 1 }
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.await("a replica that may", follows)
	for _, n := range names[:2] {
		w.do(n, agents.Stop)
		w.configure(n, "max_connections = 20\nmax_locks_per_transaction = 32")
	}
	w.do("n1", agents.Start)
	view := &w.agents["n2"].holds.Of("db").view
	view.silent("", time.Now()) // its last look has found the primary gone
	// There is no primary yet, and a watch would soon report that instead of the limit.
	w.says("n2", agents.Start, agents.OK)
	if silence, _ := view.silent("", time.Now()); silence != 0 {
		t.Errorf("a new server counts as following nobody for %s", silence)
	}
	w.reports("n2", agents.OK, "max_connections = 20 is configured, but the server still runs with 100")
	w.do("n2", agents.Start) // with its watch
	w.do("n1", agents.Promote)
	w.code("n1", agents.RunningMaster)
	if got := w.ask("n1", "SHOW max_connections; SHOW max_locks_per_transaction"); got != "[[20] [32]]" {
		t.Errorf("the primary runs with %s", got)
	}
	w.await("the replica follows again", follows)
	w.until("the replica has replayed the change", func() bool { return strings.Contains(w.run("n2", agents.Monitor).Reason, "restart this instance") })
	w.reports("n2", agents.Degraded, "restart this instance")
	w.do("n2", agents.Stop)
	w.do("n2", agents.Start)
	if got := w.ask("n2", "SHOW max_connections"); got != "[[20]]" {
		t.Errorf("the replica runs with %s", got)
	}
}
