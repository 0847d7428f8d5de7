package mariadb

import (
	"context"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

// A server that answers nothing holds up the failover, so its demotion kills it.
func TestAFrozenServerIsKilled(t *testing.T) {
	p := newPlace(t)
	a, req := p.agent, p.request(t)
	a.does(t, req, agents.Start, agents.OK, "")
	s, _ := read(req.Params)
	s.name = req.Resource
	t.Cleanup(func() { _ = a.end(context.Background(), s, 0) })
	pid, err := a.look(s)
	if err != nil || pid == 0 {
		t.Fatalf("no server: %v", err)
	}
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	op := a.operation(t.Context(), req, s)
	op.Timeout = time.Second // only the shares of it count here: the context has no deadline
	if said := a.demote(t.Context(), op); said == nil || !strings.Contains(said.Error(), "was killed") {
		t.Errorf("demote: %v", said)
	}
}
