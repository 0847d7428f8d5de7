package postgres

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/holdfast-ha/holdfast/agents"
)

// Neither a client that streams and never answers nor an archiver that hangs holds up a switch.
func TestADemotionWaitsOnlyForTheSuccessor(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	w.configure("n1", "archive_mode = on\narchive_command = 'sleep 3600'\nwal_sender_timeout = 0")
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.do("n2", agents.Start)
	w.await("the replica may take over", func(r Record) bool { return len(r.May) == 1 })
	w.ask("n1", "INSERT INTO t VALUES (1)")
	w.ask("n1", "SELECT pg_switch_wal()")

	s, _ := read(w.request("n1", agents.Demote).Params)
	long := time.Now().Add(-2 * archiveLate)
	if err := os.Chtimes(filepath.Join(s.data, "pg_wal", "archive_status", unarchived(s.data)[0].segment+".ready"), long, long); err != nil {
		t.Fatal(err)
	}
	w.says("n1", agents.Monitor, agents.DegradedMaster, "more than a minute behind")
	if work := w.agents["n1"].Unfinished(t.Context(), "db:0"); !strings.Contains(work, "WAL archiving is failing or slow") {
		t.Errorf("unfinished: %q", work)
	}

	silent, err := s.remote(t.Context(), "127.0.0.1", w.port)
	if err != nil {
		t.Fatal(err)
	}
	defer silent.close()
	silent.Frontend().SendQuery(&pgproto3.Query{String: "START_REPLICATION " + strings.Trim(w.ask("n1", "SELECT pg_current_wal_flush_lsn()"), "[]")})
	if err := silent.Frontend().Flush(); err != nil {
		t.Fatal(err)
	}
	if _, err := silent.ReceiveMessage(t.Context()); err != nil {
		t.Fatal(err)
	}

	// Clients go on connecting, and each has a process until it is refused.
	var clients sync.WaitGroup
	knocking, stop := context.WithCancel(t.Context())
	defer stop()
	clients.Go(func() {
		for tick := time.Tick(250 * time.Millisecond); knocking.Err() == nil; <-tick {
			if conn, err := net.Dial("tcp", "127.0.0.1:"+w.port); err == nil {
				time.AfterFunc(time.Second, func() { conn.Close() })
			}
		}
	})
	w.says("n1", agents.Demote, agents.OK, "the archiver has not finished") // and not that the server was killed
	stop()
	clients.Wait()
	w.await("the end of the log is known", func(r Record) bool { return r.End != "" })
	w.do("n2", agents.Promote)
	if rows := w.ask("n2", "SELECT count(*) FROM t"); rows != "[[1]]" {
		t.Errorf("the next primary has %s rows", rows)
	}
}
