package postgres

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/datagate"
)

// says runs an operation whose reason has to contain some texts.
func (w *town) says(node string, action agents.Action, code agents.Code, texts ...string) string {
	w.t.Helper()
	r := w.run(node, action)
	for _, text := range texts {
		if r.Code != code || !strings.Contains(r.Reason, text) {
			w.t.Fatalf("%s on %s: %s; want %s with %q", action, node, r, code, text)
		}
	}
	if action == agents.Monitor && r.CannotRestart != strings.Contains(r.Reason, agents.CannotRestart) {
		w.t.Errorf("monitor on %s: %s; CannotRestart is %v", node, r, r.CannotRestart)
	}
	return r.Reason
}

// A replica's data is damaged in one way after another. The advice, followed as written, brings the
// replica back. Then the password expires, and a failover meets a typo in the configuration.
func TestADamagedReplica(t *testing.T) {
	w := newTown(t)
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.await("a replica that may", func(r Record) bool { return len(r.May) == 1 })
	w.do("n2", agents.Stop)
	w.await("no replica may", func(r Record) bool { return len(r.May) == 0 })
	data := filepath.Join(w.dir, "n2", "data")
	shell := func(command string) {
		t.Helper()
		c := exec.Command("sh", "-c", command)
		c.Dir = data
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", command, err, out)
		}
	}
	const wayOut = "crm db rebuild n2"
	shell("echo garbage >global/pg_filenode.map")
	w.says("n2", agents.Start, agents.ErrGeneric, "pg_filenode.map", wayOut)
	w.do("n2", agents.Stop)
	shell("rm -r pg_notify")
	w.says("n2", agents.Start, agents.ErrGeneric, "pg_notify", "(log: "+filepath.Join(w.dir, "n2", "log"), wayOut)
	shell("printf garbage | dd of=global/pg_control conv=notrunc")
	w.says("n2", agents.Start, agents.ErrGeneric, "wrong checksum", wayOut)
	shell("rm global/pg_control")
	w.says("n2", agents.Start, agents.OK, "lacks global/pg_control", wayOut)
	w.do("n2", agents.Stop)
	w.set("n2", "db"+datagate.RebuildSuffix, "yes")
	w.do("n2", agents.Start)
	w.await("the replica is back", func(r Record) bool { return len(r.May) == 1 })

	w.ask("n1", "ALTER ROLE replicator VALID UNTIL '2020-01-01'")
	_, command, _ := strings.Cut(w.says("n1", agents.Monitor, agents.DegradedMaster, "has expired"), "on the primary: ")
	w.ask("n1", command)
	w.code("n1", agents.RunningMaster)

	path := filepath.Join(w.dir, "n2", "postgresql.conf")
	good, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	w.file(path, string(good)+"shared_bufers = 1\n")
	w.watches["n1"]()
	w.kill("n1")
	w.away("n1", true)
	w.do("n2", agents.Promote)
	if score := (member{w}).Attribute("n2", "master-db"); score != replicated.PrimaryScore {
		t.Errorf("the new primary has the score %s", score)
	}
	w.says("n2", agents.Monitor, agents.DegradedMaster, "shared_bufers")
	w.file(path, string(good))
	w.ask("n2", "INSERT INTO t VALUES (1)")
}

func TestADataFolderOneLevelTooHigh(t *testing.T) {
	s := settings{data: t.TempDir()}
	if got := s.whyNoProgram("postgres"); !strings.Contains(got, "is unknown: check the path") {
		t.Error(got)
	}
	if err := os.MkdirAll(filepath.Join(s.data, "main", "global"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(s.data, "main", sign), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if got := s.whyNoProgram("postgres"); !strings.Contains(got, "did you mean "+s.data+"/main?") {
		t.Error(got)
	}
}

func TestWhyAServerEnded(t *testing.T) {
	const ran = "PANIC:  of an earlier run\nLOG:  database system is ready to accept connections\nFATAL:  role \"x\" does not exist\n"
	for end, want := range map[string]string{
		"": "probably killed",
		"PANIC:  No space left on device\nFATAL:  the database system is in recovery mode\n": "No space left",
		"LOG:  received fast shutdown request\nLOG:  database system is shut down\n":         "shutdown request",
	} {
		log := replicated.ServerLog{Path: filepath.Join(t.TempDir(), "log")}
		if err := os.WriteFile(log.Path, []byte(ran+end), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := whyEnded(log); !strings.Contains(got, want) || !strings.Contains(got, log.Path) {
			t.Errorf("%q: %s", end, got)
		}
	}
}
