package postgres

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

func TestRewindBrokeOff(t *testing.T) {
	const begun = "echo pg_rewind: rewinding from last common checkpoint at 0/40409E8 on timeline 7"
	for script, want := range map[string]bool{
		begun:                  false,
		begun + "; exit 1":     true,
		"kill -9 $$":           true,
		"echo refused; exit 1": false,
	} {
		out, err := exec.Command("sh", "-c", script).Output()
		if got := rewindBrokeOff(string(out), err); got != want {
			t.Errorf("%s: %t, want %t", script, got, want)
		}
	}
}

// A folder whose rewind broke off gets no server. It is replaced where the configuration allows that.
func TestAHalfRewoundFolderIsNotStarted(t *testing.T) {
	w := newTown(t)
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.await("a replica that may", func(r Record) bool { return len(r.May) == 1 })
	w.do("n2", agents.Stop)
	w.await("the primary goes on alone", func(r Record) bool { return len(r.May) == 0 })
	data := filepath.Join(w.dir, "n2", "data")
	w.file(filepath.Join(data, "leftover"), "")
	if err := markRewind(data); err != nil {
		t.Fatal(err)
	}

	start := w.request("n2", agents.Start)
	start.Params["return"] = "rewind"
	if r := w.agents["n2"].Run(t.Context(), start); r.Code == agents.OK || !strings.Contains(r.Reason, "an interrupted pg_rewind") {
		t.Fatalf("start: %s", r)
	}
	w.do("n2", agents.Stop)
	w.do("n2", agents.Start)
	w.await("the replica is back", func(r Record) bool { return len(r.May) == 1 })
	if isFile(rewindMark(data)) || isFile(filepath.Join(data, "leftover")) {
		t.Error("the folder was not replaced, or is still marked")
	}
}
