package postgres

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// n2 is a clone of n1's machine, and n1 has been written to since. While n1's server is down, n2 is not
// promoted. If an operator names n2 all the same, n1's data is kept.
func TestAClonedMachineIsNotFirst(t *testing.T) {
	w := newTown(t)
	data := filepath.Join(w.dir, "n1", "data")
	if out, err := exec.Command("cp", "-a", data, filepath.Join(w.dir, "n2")).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	o, _ := ownerOf(w.user)
	single := func(statement string) string {
		c := o.Command(t.Context(), filepath.Join(w.bin, "postgres"), "--single", "-D", data, "postgres")
		c.Stdin = strings.NewReader(statement + "\n")
		out, err := c.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return string(out)
	}
	single("INSERT INTO t VALUES (4711)")

	w.do("n2", agents.Start)
	if score := (member{w}).Attribute("n2", "master-db"); score != "" {
		t.Errorf("n2 asks for a promotion with %s", score)
	}
	for _, action := range []agents.Action{agents.Monitor, agents.Promote} {
		if r := w.run("n2", action); r.Code == agents.OK || !strings.Contains(r.Reason, "also a database on n1") {
			t.Fatalf("%s on n2: %s", action, r)
		}
	}

	promote := w.request("n2", agents.Promote)
	promote.Params["first"] = "n2"
	if r := w.agents["n2"].Run(t.Context(), promote); r.Code != agents.OK {
		t.Fatalf("promote with first: %s", r)
	}
	if r := w.run("n1", agents.Start); r.Code == agents.OK || !strings.Contains(r.Reason, "was never replicated") {
		t.Errorf("start on n1: %s", r)
	}
	if out := single("SELECT i FROM t"); !strings.Contains(out, "4711") {
		t.Errorf("n1 has lost its row: %s", out)
	}
}

// The synchronous replica pauses its replay: it is reported, serves no readers and is replaced. Later
// the primary is gone for good, and deleting the record lets a replica go on.
func TestAPausedReplicaAndADeletedRecord(t *testing.T) {
	w := newTown(t)
	for _, n := range names {
		w.do(n, agents.Start)
	}
	w.do("n1", agents.Promote)
	var paused, other string
	w.await("a replica that may", func(r Record) bool {
		paused = strings.Join(r.May, "")
		return paused != ""
	})
	w.ask(paused, "SELECT pg_wal_replay_pause()")
	w.await("the other replica may", func(r Record) bool {
		other = strings.Join(r.May, "")
		return other != "" && other != paused
	})
	if r := w.run(paused, agents.Monitor); r.Code != agents.Degraded || !strings.Contains(r.Reason, "replay is paused") {
		t.Errorf("monitor: %s", r)
	}
	if (member{w}).Attribute(paused, "db-serves") != "" {
		t.Error("the paused replica serves readers")
	}

	w.do("n1", agents.Stop)
	w.away("n1", true)
	if err := (member{w}).SetAttribute(t.Context(), "", "postgres-db", ""); err != nil {
		t.Fatal(err)
	}
	w.do(other, agents.Promote)
}

func TestAUnitAtRest(t *testing.T) {
	for properties, want := range map[string]bool{
		"MainPID=42\nActiveState=active\n":      false, // systemd has not noticed yet
		"MainPID=0\nActiveState=deactivating\n": false,
		"MainPID=0\nActiveState=failed\n":       true,
		"MainPID=421\nActiveState=active\n":     true, // the server was started from a shell of cron or sshd
	} {
		if got := atRest(properties, 42); got != want {
			t.Errorf("%q: %t", properties, got)
		}
	}
	if text := replicated.EndedAtOnce(nil, "").Error(); !strings.Contains(text, "shut the server down") {
		t.Errorf("a server that ended in order: %s", text)
	}
}
