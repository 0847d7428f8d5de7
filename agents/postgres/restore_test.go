package postgres

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// shell runs a script as the servers' user, in the town's folder and with PostgreSQL's programs.
func (w *town) shell(script string) {
	w.t.Helper()
	o, _ := ownerOf(w.user)
	o.Env = []string{"PGPORT=" + w.port, "PGUSER=replicator", "PGPASSWORD=it's", "PGDATABASE=postgres"}
	if _, err := o.Tell(w.t.Context(), "sh", "-ec", `cd "$0"; PATH=$1:$PATH; `+script, w.dir, w.bin); err != nil {
		w.t.Fatal(err)
	}
}

// archived waits until a primary's archive has all that was written.
func (w *town) archived(node string) {
	w.t.Helper()
	segment := strings.Trim(w.ask(node, "SELECT pg_walfile_name(pg_switch_wal())"), "[]")
	w.until(segment+" is archived", func() bool { return isFile(filepath.Join(w.dir, node, "wal", segment)) })
}

// restore stops all, and leaves nothing but what a script puts into the data folders.
func (w *town) restore(script string) {
	w.t.Helper()
	w.do("n2", agents.Stop)
	w.do("n1", agents.Stop)
	w.shell("rm -rf n[12]/data/*; chmod 700 n[12]/data; " + script)
}

func (w *town) forget() {
	w.t.Helper()
	if err := (member{w}).SetAttribute(w.t.Context(), "", "postgres-db", ""); err != nil {
		w.t.Fatal(err)
	}
	w.code("n2", agents.NotRunning)
	w.code("n3", agents.NotRunning)
}

// promotedWith starts n1 and n2, and checks the rows of both.
func (w *town) promotedWith(what, rows string) {
	w.t.Helper()
	w.do("n1", agents.Start)
	w.do("n2", agents.Start)
	w.do("n1", agents.Promote)
	w.await(what+": the replica follows", func(r Record) bool { return len(r.May) == 1 })
	if got := w.ask("n1", "SELECT i FROM t ORDER BY i"); got != rows {
		w.t.Fatalf("%s: the rows are %s, want %s", what, got, rows)
	}
	w.answers("n2", "SELECT i FROM t ORDER BY i", rows)
	w.code("n1", agents.RunningMaster)
}

// Backups are taken, an accident follows, and then a switch to n2. Each node has its own archive, and
// n1 reads both. However a backup is put back, the accident is not replayed.
func TestARestoredBackupIsNotRolledForward(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	for node, from := range map[string]string{"n1": "n[12]", "n2": "n2"} {
		w.configure(node, fmt.Sprintf("archive_mode = on\narchive_command = 'cp %%p %[1]s/%[2]s/wal/%%f.tmp && mv %[1]s/%[2]s/wal/%%f.tmp %[1]s/%[2]s/wal/%%f'\n"+
			"restore_command = 'cp %[1]s/%[3]s/wal/%%f \"%%p\" # it''s ours'", w.dir, node, from))
	}
	w.shell("mkdir n1/wal n2/wal")
	w.promotedWith("at first", "[]")
	w.ask("n1", "INSERT INTO t VALUES (1)")
	w.shell("pg_basebackup -h 127.0.0.1 -N -c fast -D backup")
	w.answers("n2", "SELECT i FROM t", "[[1]]")
	w.shell("pg_basebackup -h 127.0.0.2 -N -c fast -R -D standby")
	w.ask("n1", "INSERT INTO t VALUES (2)")
	w.ask("n1", "SELECT pg_create_restore_point('before')")
	w.ask("n1", "DELETE FROM t")
	w.archived("n1")
	w.do("n1", agents.Demote)
	w.do("n2", agents.Promote)
	w.ask("n2", "SET synchronous_commit = local; INSERT INTO t VALUES (3)")
	w.archived("n2")
	w.await("the timeline is noted", func(r Record) bool { return w.values["/"+highestTimeline(r.System)] == "3" })

	w.restore(`cp -a backup/. n1/data; printf "%s\n" "recovery_target_name = 'before'" "recovery_min_apply_delay = '1h'" >>n1/data/` + alteredFile)
	w.forget()
	w.promotedWith("a backup with idle recovery settings", "[[1]]")
	w.await("a timeline that was never used", func(r Record) bool { return r.Timeline == 4 })
	if command := w.ask("n1", "SHOW restore_command"); !strings.HasPrefix(command, "[[cp ") {
		t.Errorf("the primary runs with restore_command %s", command)
	}
	w.await("the timeline is noted", func(r Record) bool { return w.values["/"+highestTimeline(r.System)] == "4" })

	// A replica's backup, with its signal and connection, on both nodes. It is started before the record is deleted.
	w.restore("cp -a standby/. n1/data; cp -a standby/. n2/data")
	w.do("n1", agents.Start)
	w.says("n1", agents.Monitor, agents.Degraded, "was an older copy restored?")
	w.do("n1", agents.Stop)
	w.do("n1", agents.Start)
	w.do("n1", agents.Stop)
	w.forget()
	w.promotedWith("a replica's backup", "[[1]]")

	// What asks for the archive is left to a person.
	w.restore("cp -a backup/. n1/data; mv n1/data/pg_wal n1/kept; mkdir n1/data/pg_wal")
	w.forget()
	w.says("n1", agents.Start, agents.ErrGeneric, "lacks the backup's WAL")
	w.shell(`touch n1/data/standby.signal; printf "%s\n" "recovery_target_name = 'before'" "recovery_target_timeline = current" "recovery_target_action = promote" >>n1/data/` + alteredFile)
	w.says("n1", agents.Start, agents.ErrGeneric, "recovery_target_name request a point-in-time recovery")
	w.shell("mv n1/data/standby.signal n1/data/recovery.signal")
	w.says("n1", agents.Start, agents.ErrGeneric, "recovery.signal", "Restoring a backup")
	w.shell("pg_ctl -D n1/data -l n1/by-hand.log -o --config-file=$PWD/n1/postgresql.conf start")
	w.answers("n1", "SELECT pg_is_in_recovery()", "[[f]]")
	w.shell("pg_ctl -D n1/data stop")
	w.promotedWith("a point-in-time recovery", "[[1] [2]]")
}

func TestOnlyHistoryFilesAreRestored(t *testing.T) {
	dir := t.TempDir()
	for file, found := range map[string]bool{
		"00000002.history": false, "00000003.history": true, "0000000A.history": true, "0000000B.history": false,
		"0000000C.history": true, "0000000C0000000000000001": false,
	} {
		to := filepath.Join(dir, file)
		command := historyOnly("case %f in 0000000C*) touch %p ;; *) false ;; esac # a comment", 2, 10)
		err := exec.Command("sh", "-c", strings.NewReplacer("%%", "%", "%f", file, "%p", to).Replace(command)).Run()
		if _, missing := os.Stat(to); (err == nil) != found || (missing == nil) != found {
			t.Errorf("%s: %v, %v", file, err, missing)
		}
	}
}

// A rollout that fails gives a replica another data directory, and then its previous one again.
func TestAReplicaReturnsFromAnotherDataDirectory(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.promotedWith("at first", "[]")
	w.do("n2", agents.Stop)
	w.initialise("n3")
	other := w.request("n2", agents.Start)
	other.Params["data"] = w.request("n3", agents.Start).Params["data"]
	if r := w.agents["n2"].Run(t.Context(), other); !strings.Contains(r.Reason, "holds a different database") {
		t.Fatalf("a start with the other directory: %s", r)
	}
	w.do("n2", agents.Start)
	w.ask("n1", "SET synchronous_commit = local; INSERT INTO t VALUES (1)")
	w.answers("n2", "SELECT i FROM t", "[[1]]")
}

// The replica starts before the primary, so only its watch can notice the exchange.
func TestADatabaseThatWasExchangedWhileStoppedIsRecognized(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.promotedWith("at first", "[]")
	w.do("n2", agents.Stop)
	w.do("n2", agents.Start) // the agent reads the identifier of the copy
	w.await("the replica follows again", func(r Record) bool { return len(r.May) == 1 })
	w.do("n1", agents.Stop)
	w.do("n2", agents.Stop)
	w.shell("rm -r n2/data")
	w.initialise("n2")
	w.do("n2", agents.Start)
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.until("n2 names the cause", func() bool {
		reason := w.run("n2", agents.Monitor).Reason
		if strings.Contains(reason, "has writes that") {
			t.Fatalf("the WAL of different databases was compared: %s", reason)
		}
		return strings.Contains(reason, "holds a different database")
	})
}
