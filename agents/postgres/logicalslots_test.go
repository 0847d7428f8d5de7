package postgres

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// startManually starts a server as an administrator or another manager does.
func (w *town) startManually(node string) {
	w.t.Helper()
	o, _ := ownerOf(w.user)
	home := filepath.Join(w.dir, node)
	if _, err := o.Tell(w.t.Context(), filepath.Join(w.bin, "pg_ctl"), "start", "-D", home+"/data", "-l", home+"/log", "-o", "--config-file="+home+"/postgresql.conf"); err != nil {
		w.t.Fatal(err)
	}
}

func TestASubscriberMissesNoRow(t *testing.T) {
	t.Run("copied", func(t *testing.T) { subscriberMissesNoRow(newTown(t)) })
	t.Run("synchronized", func(t *testing.T) { subscriberMissesNoRow(newTownWith(t, testenv.Conda(t, "postgresql-18")+"/bin")) })
}

func subscriberMissesNoRow(w *town) {
	for _, n := range names {
		w.configure(n, "wal_level = logical")
		w.agents[n].FollowSites(func(string) Upstream { return Upstream{Managed: func() bool { return true }} })
		w.do(n, agents.Start)
	}
	w.do("n1", agents.Promote)
	w.addHome("sub", 4)
	w.initialise("sub")
	w.configure("sub", "wal_retrieve_retry_interval = 100ms\nwal_receiver_status_interval = 1s")
	w.startManually("sub")
	option, primary, rows := "", "n1", 0
	if s, _ := read(w.request("n1", "").Params); s.synchronizesSlots() {
		option = ", failover"
	}
	w.ask("n1", "CREATE TABLE u (i int); CREATE PUBLICATION p FOR TABLE u")
	w.ask("sub", "CREATE TABLE u (i int)")
	w.ask("sub", "CREATE SUBSCRIPTION cdc CONNECTION 'host=127.0.0.1,127.0.0.2,127.0.0.3 port="+w.port+
		` user=replicator password=it\''s dbname=postgres target_session_attrs=read-write' PUBLICATION p WITH (copy_data = false`+option+")")
	// successor writes until both replicas have the slot, and the subscriber has all rows.
	successor := func() (rec Record) {
		w.until("the replicas have the slot", func() bool {
			rows++
			w.ask(primary, fmt.Sprintf("INSERT INTO u VALUES (%d)", rows))
			w.ask(primary, "CHECKPOINT")
			rec, _ = w.agents["n1"].record(settings{name: "db"})
			codes := map[string]agents.Code{}
			for _, n := range names {
				codes[n] = w.run(n, agents.Monitor).Code
			}
			return !slices.ContainsFunc(names, func(n string) bool {
				return n != primary && (codes[n] != agents.OK || w.ask(n, "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'cdc' AND NOT temporary") != "[[1]]" ||
					w.ask(primary, "SELECT count(*) FROM pg_replication_slots WHERE catalog_xmin IS NOT NULL AND slot_name = 'holdfast_"+n+"'") != "[[1]]")
			}) && len(rec.May) == 1
		})
		w.until("the subscriber has each row once", func() bool { return w.ask("sub", "SELECT count(*) FROM u WHERE i > 0") == fmt.Sprintf("[[%d]]", rows) })
		w.await("a replica may take over", func(r Record) bool { rec = r; return len(r.May) == 1 })
		return rec
	}
	for range 2 {
		next := successor().May[0]
		w.do(primary, agents.Demote)
		w.do(next, agents.Promote)
		primary = next

		// The primary is lost with a transaction that only the subscriber can have received.
		next = successor().May[0]
		w.watches[primary]()
		others := slices.DeleteFunc(slices.Clone(names), func(n string) bool { return n == primary })
		for _, n := range others {
			w.do(n, agents.Stop)
		}
		w.ask(primary, "INSERT INTO u SELECT -generate_series(1, 1000)")
		if option == "" {
			w.until("the subscriber is ahead", func() bool { return w.ask("sub", "SELECT count(*) FROM u WHERE i < 0") == "[[1000]]" })
		}
		w.kill(primary)
		w.away(primary, true)
		if ahead := w.ask("sub", "WITH gone AS (DELETE FROM u WHERE i < 0 RETURNING i) SELECT count(*) FROM gone"); option != "" && ahead != "[[0]]" {
			w.t.Errorf("the subscriber has %s rows that no replica has", ahead)
		}
		for _, n := range others {
			w.do(n, agents.Start)
		}
		w.do(next, agents.Promote)
		w.away(primary, false)
		w.do(primary, agents.Start)
		primary = next
	}
	next := successor().May[0]

	w.ask("sub", "DROP SUBSCRIPTION cdc")
	w.until("the copy is dropped too", func() bool { return w.ask(next, "SELECT count(*) FROM pg_replication_slots") == "[[0]]" })
	if option != "" {
		w.ask(primary, "SELECT pg_create_logical_replication_slot('plain', 'pgoutput')")
		w.until("a slot without the option is reported", func() bool {
			return strings.Contains(w.run(next, agents.Monitor).Reason, "slot plain would not survive")
		})
	}

	w.do(next, agents.Stop)
	w.ask(primary, "ALTER SYSTEM SET wal_keep_size = 0")
	w.ask(primary, "SELECT pg_reload_conf()")
	w.until("an absent replica loses its slot", func() bool {
		w.ask(primary, "SELECT pg_logical_emit_message(false, '', ''), pg_switch_wal(), pg_sleep(0.3)")
		return w.ask(primary, "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'holdfast_"+next+"'") == "[[0]]"
	})
}
