package postgres

import (
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/datagate"
)

func (w *town) set(node, name, value string) {
	w.t.Helper()
	if err := (member{w}).SetAttribute(w.t.Context(), node, name, value); err != nil {
		w.t.Fatal(err)
	}
}

// isHeld waits until the gate is closed for a node, and checks that its server still has the data.
func (w *town) isHeld(node, question, answer string) {
	w.t.Helper()
	w.until("the gate is closed for "+node, func() bool {
		r := w.run(node, agents.Monitor)
		if r.Code == agents.ErrGeneric {
			w.do(node, agents.Stop)
			w.do(node, agents.Start)
		}
		return r.Code == agents.Degraded && strings.Contains(r.Reason, node+" has writes that")
	})
	w.answers(node, question, answer)
	w.answers(node, "SHOW primary_conninfo", "[[]]")
	if score := (member{w}).Attribute(node, "master-db"); score != "" {
		w.t.Errorf("%s has the promotion score %s", node, score)
	}
}

// keptCommits runs the command that reads a node's discarded WAL.
func (w *town) keptCommits(node string, want int) {
	w.t.Helper()
	w.noticed(node + ": the WAL of transactions committed between")
	kept, _ := datagate.Decode[[]datagate.Kept](member{w}.Attribute(node, "db"+datagate.KeptSuffix))
	if len(kept) != 1 {
		w.t.Fatalf("%s has kept %v", node, kept)
	}
	out, err := exec.Command("sh", "-c", strings.TrimPrefix(kept[0].Read, "read it with ")).CombinedOutput()
	if got := strings.Count(string(out), "desc: COMMIT"); err != nil || got != want {
		w.t.Errorf("%s shows %d commits, want %d: %v: %.500s", kept[0].Read, got, want, err, out)
	}
}

// standbySite makes n2 a standby site of n1, which is promoted, and n3.
func (w *town) standbySite() (discard *atomic.Value) {
	discard = new(atomic.Value)
	discard.Store("")
	w.away("n2", true) // it is no member
	w.agents["n2"].FollowSites(func(string) Upstream {
		return Upstream{Site: "a", Hosts: []string{"127.0.0.1", "127.0.0.3"}, Follows: true, Discard: discard.Load().(string), Managed: func() bool { return true }}
	})
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.awaitStream("n1", remotePrefix+"n2")
	return discard
}

// snapshot copies an idle node's data and the cluster's attributes. The result reverts the data in place, and the
// attributes if asked to.
func (w *town) snapshot(node string) (revert func(attributes bool)) {
	w.shell("cp -a " + node + "/data " + node + "/snapshot")
	w.mu.Lock()
	defer w.mu.Unlock()
	values := maps.Clone(w.values)
	return func(attributes bool) {
		w.shell("find " + node + "/data -type f -delete; cp -a " + node + "/snapshot/. " + node + "/data")
		w.mu.Lock()
		defer w.mu.Unlock()
		if attributes {
			w.values = values
		}
	}
}

// The primary site is restored with its records, and begins the same timeline at the same position again.
func TestARestoredPrimarySiteErasesNothing(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	discard := w.standbySite()
	w.do("n1", agents.Demote)
	stopPrimarySite := func() { // a real site needs longer to return than the standby site needs to notice the outage
		w.do("n1", agents.Stop)
		w.until("n2 finds no source", func() bool { s := w.agents["n2"].holds.Of("db").source.get(); return s.err != nil && !s.fits })
		w.answers("n2", "SHOW primary_conninfo", "[[]]")
	}
	stopPrimarySite()
	revert := w.snapshot("n1")
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.ask("n1", "INSERT INTO t SELECT generate_series(1, 3000)")
	w.answers("n2", "SELECT count(*) FROM t", "[[3000]]")
	stopPrimarySite()
	revert(true)
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.ask("n1", "INSERT INTO t SELECT generate_series(1, 5000)")
	w.isHeld("n2", "SELECT count(*) FROM t", "[[3000]]")

	discard.Store("a takeover")
	w.until("n2 is copied", func() bool { return w.run("n2", agents.Monitor).Code == agents.OK })
	w.answers("n2", "SELECT count(*) FROM t", "[[5000]]")
	w.keptCommits("n2", 1)
}

// The standby site has a commit that n3 lacks. Only a failover to a server that kept running proves that it is a tail.
func TestAStandbySiteIsRewoundOnlyForATail(t *testing.T) {
	for _, cause := range []string{"failover", "restart", "operator"} {
		t.Run(cause, func(t *testing.T) {
			t.Parallel()
			w := newTown(t)
			w.standbySite()
			w.do("n3", agents.Start)
			w.await("n3 may take over", func(r Record) bool { return slices.Equal(r.May, []string{"n3"}) })
			w.watches["n1"]()
			w.watches["n3"]()
			w.ask("n3", "ALTER SYSTEM SET primary_conninfo = ''")
			w.ask("n3", "SELECT pg_reload_conf()")
			w.answers("n3", "SELECT count(*) FROM pg_stat_wal_receiver", "[[0]]")
			w.ask("n1", "INSERT INTO t VALUES (1)")
			w.answers("n2", "SELECT count(*) FROM t", "[[1]]")
			w.kill("n1")
			w.away("n1", true)
			switch cause {
			case "restart":
				w.do("n3", agents.Stop)
				w.do("n3", agents.Start)
			case "operator":
				w.set("", "postgres-db", "")
			}
			promote := w.request("n3", agents.Promote)
			promote.Params["first"] = "n3"
			w.watches["n3"]()
			if r := w.agents["n3"].Run(t.Context(), promote); r.Code != agents.OK {
				t.Fatalf("promote: %s", r)
			}
			w.do("n3", agents.Promote) // for its watch
			if cause != "failover" {
				w.isHeld("n2", "SELECT count(*) FROM t", "[[1]]")
				return
			}
			w.until("n2 is rewound", func() bool {
				return w.run("n2", agents.Monitor).Code == agents.OK && member{w}.Attribute("n2", "db"+datagate.KeptSuffix) != ""
			})
			w.answers("n2", "SELECT count(*) FROM t", "[[0]]")
			w.keptCommits("n2", 1)
		})
	}
}

// Writes on a manually promoted replica, and on a former primary that was started manually, are no tail.
func TestManualWritesAreNotRewound(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.await("n2 may take over", func(r Record) bool { return len(r.May) == 1 })
	w.do("n3", agents.Start)
	w.awaitStream("n1", "n3")
	w.until("n3 is a member", func() bool { return w.run("n3", agents.Monitor).Code == agents.OK })
	w.ask("n3", "SELECT pg_promote()")
	w.ask("n3", "INSERT INTO t VALUES (3)")
	w.isHeld("n3", "SELECT i FROM t", "[[3]]")

	w.watches["n1"]()
	w.kill("n1")
	w.do("n1", agents.Stop)
	w.do("n2", agents.Promote)
	w.shell("echo 'INSERT INTO t VALUES (1)' | postgres --single -D n1/data postgres")
	w.do("n1", agents.Start)
	w.isHeld("n1", "SELECT i FROM t", "[[1]]")
	w.isHeld("n3", "SELECT i FROM t", "[[3]]")
}

// Files that are reverted in place keep the directory's identity. After a crash only the position exposes them.
func TestARevertedReplicaCannotTakeOver(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.await("n2 may take over", func(r Record) bool { return len(r.May) == 1 })
	w.do("n2", agents.Stop)
	w.await("n2 may not", func(r Record) bool { return len(r.May) == 0 })
	revert := w.snapshot("n2")
	w.ask("n1", "INSERT INTO t VALUES (1)")
	written, _ := parsePosition(strings.Trim(w.ask("n1", "SELECT pg_current_wal_flush_lsn()"), "[]"))
	w.do("n2", agents.Start)
	w.await("the record has the commit", func(r Record) bool {
		reached, _ := parsePosition(r.Reached)
		return len(r.May) == 1 && reached >= written
	})
	w.watches["n1"]()
	w.kill("n1")
	w.do("n2", agents.Stop)
	revert(false)
	w.do("n2", agents.Start)
	w.says("n2", agents.Promote, agents.ErrGeneric, "was an older copy restored?")
}

// The primary is reverted, and has recycled the WAL of the replica's position before the replica returns.
func TestRecycledWALHidesNoDivergence(t *testing.T) {
	for _, writer := range []string{"on a reused timeline", "started manually"} {
		t.Run(writer, func(t *testing.T) {
			t.Parallel()
			w := newTown(t)
			lead := func() {
				w.do("n1", agents.Start)
				w.do("n1", agents.Promote)
				w.until("the timeline's origin is stored", func() bool { return isFile(filepath.Join(w.dir, "n1/data", originsFile)) })
			}
			var revert func(bool)
			if writer == "started manually" {
				lead()
				w.ask("n1", "CHECKPOINT")
				revert = w.snapshot("n1")
			} else {
				revert = w.snapshot("n1")
				lead()
			}
			w.do("n2", agents.Start)
			w.awaitStream("n1", "n2")
			w.ask("n1", "INSERT INTO t VALUES (1)")
			w.answers("n2", "SELECT i FROM t", "[[1]]")
			w.do("n2", agents.Stop)
			w.do("n1", agents.Stop)
			revert(true)
			const write = "SET synchronous_commit = local; INSERT INTO t VALUES (2); SELECT pg_switch_wal(); CHECKPOINT"
			if writer == "started manually" {
				w.shell("rm n1/data/postmaster.pid; pg_ctl start -D n1/data -l n1/manual.log -o '-c config_file=n1/postgresql.conf'")
				for range 6 {
					w.ask("n1", write)
				}
				w.shell("pg_ctl stop -D n1/data")
				lead()
			} else {
				lead()
				w.ask("n1", "ALTER SYSTEM SET wal_keep_size = 0")
				w.ask("n1", "SELECT pg_reload_conf()")
				for range 6 {
					w.ask("n1", write)
				}
			}
			w.do("n2", agents.Start)
			w.isHeld("n2", "SELECT i FROM t", "[[1]]")
		})
	}
}

// The snapshot is newer than the record's position, and the replica's server is not running yet.
func TestARevertedPrimaryYieldsToItsReplica(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.await("n2 may take over", func(r Record) bool { return len(r.May) == 1 })
	w.watches["n1"]()
	w.ask("n1", "CHECKPOINT")
	revert := w.snapshot("n1")
	w.ask("n1", "INSERT INTO t VALUES (1)")
	w.do("n2", agents.Stop)
	w.kill("n1")
	w.do("n1", agents.Stop)
	revert(false)
	w.code("n2", agents.NotRunning)
	w.do("n1", agents.Start)
	w.says("n1", agents.Promote, agents.ErrGeneric, "was an older copy restored?")
	w.do("n2", agents.Start)
	w.do("n2", agents.Promote)
	w.answers("n1", "SELECT i FROM t", "[[1]]")
}
