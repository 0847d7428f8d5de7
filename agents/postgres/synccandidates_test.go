package postgres

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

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

func TestDeclaredReplicasAreHealthyButNeverTakeOver(t *testing.T) {
	w := newTown(t)
	w.delayed, w.neverSync = "n2", "n3"
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	for _, node := range []string{"n2", "n3"} {
		w.do(node, agents.Start)
		w.awaitStream("n1", node)
	}
	w.ask("n2", "ALTER SYSTEM SET recovery_min_apply_delay = '1h'")
	w.ask("n2", "SELECT pg_reload_conf()")
	w.until("the delay applies", func() bool {
		w.ask("n1", "INSERT INTO t VALUES (1)")
		return w.ask("n2", "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'RecoveryApplyDelay'") == "[[1]]"
	})
	w.do("n2", agents.Stop)
	w.do("n2", agents.Start)
	for began := time.Now(); time.Since(began) < 2*quietLimit; { // the time in which a missing stream is reported
		w.code("n2", agents.OK)
		w.code("n3", agents.OK)
		if !w.agents["n2"].CatchUp(t.Context(), "db") {
			t.Fatal("a rolling restart would wait for the delayed replica")
		}
	}
	w.await("no replica may take over", func(r Record) bool { return len(r.May) == 0 })
	if waits := w.ask("n1", "SHOW synchronous_standby_names"); waits != "[[]]" || (member{w}).Attribute("n2", "db-serves") != "" {
		t.Errorf("commits wait for %s, or the delayed replica has readers", waits)
	}
	w.neverSync = ""
	w.do("n1", agents.Reload)
	w.await("n3 may take over", func(r Record) bool { return slices.Equal(r.May, []string{"n3"}) })
}

func TestACommitSurvivesTheLossOfThePrimaryAndOneOfTwoSynchronousReplicas(t *testing.T) {
	w := newTown(t)
	w.syncCount = "2"
	for _, node := range names {
		w.do(node, agents.Start)
	}
	w.do("n1", agents.Promote)
	w.await("both replicas may take over", func(r Record) bool { return len(r.May) == 2 })
	if states := w.ask("n1", "SELECT sync_state FROM pg_stat_replication"); states != "[[sync] [sync]]" {
		t.Errorf("the replicas are %s", states)
	}
	w.ask("n1", "INSERT INTO t VALUES (1)")
	for _, node := range []string{"n1", "n2"} {
		w.watches[node]()
		w.kill(node)
		w.away(node, true)
	}
	w.do("n3", agents.Promote)
	if rows := w.ask("n3", "SELECT count(*) FROM t"); rows != "[[1]]" {
		t.Errorf("the next primary has %s rows", rows)
	}
}
