package postgres

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// Every process of a primary is stopped. The steps of a demotion end them all, without using the hour that they have.
func TestAFrozenServerIsKilled(t *testing.T) {
	w := newTown(t)
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	w.watches["n1"]()
	req := w.request("n1", agents.Demote)
	r, err := look(req.Params["data"])
	if err != nil || r == nil {
		t.Fatalf("no server: %v", err)
	}
	if r.shutsDown() {
		t.Error("a server that runs is taken for one that shuts down")
	}
	all, err := r.processes()
	if err != nil || len(all) < 3 {
		t.Fatalf("the server's processes: %v, %v", all, err)
	}
	if r.status = "stopping"; !r.shutsDown() {
		t.Error("a server that writes its checkpoint is taken for hung")
	}
	for _, p := range all {
		_ = syscall.Kill(p.PID, syscall.SIGSTOP) // a session may have ended
	}
	s, _ := read(req.Params)
	op := w.agents["n1"].operation(req, s)
	op.Timeout = time.Second // only the shares of it count here: the context has no deadline
	if checkpointPrimary(t.Context(), op, r) {
		t.Error("a silent server is taken for a replica")
	}
	if how, err := end(t.Context(), s.data, time.Hour, nil); how.killed == 0 || err != nil {
		t.Errorf("killed after %v: %v", how.killed, err)
	}
	for _, p := range all {
		if now, err := proc.Read(p.PID); err == nil && now.Born == p.Born && !now.Dead() {
			t.Errorf("process %d is left", p.PID)
		}
	}
}

// Clients have filled the queue of a server that accepts nobody. A login still ends with its context.
func TestAFullQueueBlocksNoLogin(t *testing.T) {
	if os.Getuid() != 0 {
		testenv.Missing(t, "logs in as root")
	}
	r := &running{socket: t.TempDir(), port: "5432"}
	path := filepath.Join(r.socket, ".s.PGSQL.5432")
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(fd)
	if err := errors.Join(syscall.Bind(fd, &syscall.SockaddrUnix{Name: path}), syscall.Listen(fd, 0)); err != nil {
		t.Fatal(err)
	}
	first, err := dialHere(path)
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := (&settings{user: "root"}).local(ctx, r); err == nil || ctx.Err() == nil {
		t.Errorf("login: %v; context: %v", err, ctx.Err())
	}
}
