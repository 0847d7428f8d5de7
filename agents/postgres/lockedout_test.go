package postgres

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// server is a node's running server with its settings.
func (w *town) server(node string) (settings, *running) {
	w.t.Helper()
	s, _ := read(w.request(node, "").Params)
	r, err := look(s.data)
	if err != nil || r == nil {
		w.t.Fatalf("no server on %s: %v", node, err)
	}
	return s, r
}

// reports checks a monitor's code, and a part of its reason.
func (w *town) reports(node string, code agents.Code, reason string) {
	w.t.Helper()
	if r := w.run(node, agents.Monitor); r.Code != code || !strings.Contains(r.Reason, reason) {
		w.t.Fatalf("monitor on %s: %s, not %s with %q", node, r, code, reason)
	}
}

// A server that is full, or no longer lets the agent in, is degraded in its true role. It can be
// restarted so, and is promoted again once the login works.
func TestARefusedLoginIsNoFailure(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.configure("n1", "max_connections = 5")
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.watches["n1"]()
	s, r := w.server("n1")
	var clients []session
	w.until("five clients have all slots", func() bool {
		if c, err := s.local(t.Context(), r); err == nil {
			clients = append(clients, c)
		}
		return len(clients) == 5
	})
	w.reports("n1", agents.DegradedMaster, "too many clients")
	for _, c := range clients {
		c.close()
	}

	hba := filepath.Join(w.dir, "n1", "hba")
	good, err := os.ReadFile(hba)
	if err != nil {
		t.Fatal(err)
	}
	reload := func(rules string) {
		w.file(hba, rules)
		_, r := w.server("n1")
		if err := syscall.Kill(r.pid, syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
	}
	reload("local all all scram-sha-256\n")
	w.until("the login is refused", func() bool { return strings.Contains(w.run("n1", agents.Monitor).Reason, "password") })
	w.reports("n1", agents.DegradedMaster, "local all postgres peer")
	for mode, may := range map[string]int{Sync: 1, Async: 0} { // only with async does the record depend on the watch
		a := w.agents["n1"]
		op := a.operation(w.request("n1", agents.Monitor), s)
		op.s.replication = mode
		rec, _ := a.record(op.s)
		rec.May = []string{"n2"}
		_, refused := s.local(t.Context(), r)
		if err := errors.Join(a.write(t.Context(), op.s, rec), a.maintainLockedOut(t.Context(), op, r, loginRefusal(refused), t.Errorf)); err != nil {
			t.Fatal(err)
		}
		if rec, _ = a.record(op.s); len(rec.May) != may {
			t.Errorf("%s: the record is %+v", mode, rec)
		}
	}
	w.do("n1", agents.Stop)
	w.do("n1", agents.Start)
	w.reports("n1", agents.Degraded, "local all postgres peer")
	score := func() string { return member{w}.Attribute("n1", "master-db") }
	if score() != "" {
		t.Errorf("a replica that can not be promoted has the score %s", score())
	}
	reload(string(good))
	w.until("it wants to be promoted", func() bool { return score() != "" })
	w.do("n1", agents.Promote)
	w.code("n1", agents.RunningMaster)
}
