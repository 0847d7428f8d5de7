package postgres

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// The synchronous replica could not take writes, first for a typo in its configuration and then for a
// disk that is nearly full. Each time the other one takes its place, and at last that of the primary.
func TestAHinderedReplicaIsPassedOver(t *testing.T) {
	w := newTown(t)
	data := w.smallDisk("n2")
	only := func(node string) {
		t.Helper()
		w.await(node+" may take over", func(r Record) bool { return slices.Equal(r.May, []string{node}) })
	}
	w.do("n1", agents.Start)
	w.do("n3", agents.Start)
	w.do("n1", agents.Promote)
	only("n3")
	w.do("n2", agents.Start)

	config := filepath.Join(w.dir, "n3", "postgresql.conf")
	text, err := os.ReadFile(config)
	if err != nil {
		t.Fatal(err)
	}
	w.file(config, string(text)+"shared_bufers = 64MB\n")
	only("n2")
	w.file(config, string(text))
	for _, node := range []string{"n3", "n2"} { // an operator chooses
		_ = member{w}.SetAttribute(t.Context(), node, "db-wanted", "yes")
		only(node)
		_ = member{w}.SetAttribute(t.Context(), node, "db-wanted", "")
	}
	w.ask("n1", "INSERT INTO t VALUES (1)")

	entries, err := os.ReadDir(data)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries { // a copy would set these aside
		if !ownFile(e.Name()) && e.Name() != "holdfast.replicated" && filepath.Ext(e.Name()) != ".conf" {
			t.Errorf("%s is taken for somebody's file", e.Name())
		}
	}

	var disk syscall.Statfs_t
	if err := syscall.Statfs(data, &disk); err != nil {
		t.Fatal(err)
	}
	used := (disk.Blocks - disk.Bavail) * uint64(disk.Bsize)
	if err := syscall.Mount("", data, "", syscall.MS_REMOUNT, fmt.Sprint("size=", used+20<<20)); err != nil {
		t.Fatal(err)
	}
	only("n3")
	w.do("n1", agents.Stop)
	w.away("n1", true)
	w.do("n3", agents.Promote)
	if rows := w.ask("n3", "SELECT count(*) FROM t"); rows != "[[1]]" {
		t.Errorf("the next primary has %s rows", rows)
	}
}
