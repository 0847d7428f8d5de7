package etcd_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-ha/holdfast/crm/internal/access/audit"
	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// changesNothing lists the methods that need the root role, and only read.
var changesNothing = strings.Fields("Defragment Hash HashKV UserList RoleList")

// auditedServer is another port of a node, whose records are collected.
type auditedServer struct {
	*audit.Trail
	address string

	mu     sync.Mutex
	logged []string
}

func newAuditedServer(t *testing.T, server *etcd.Server) *auditedServer {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	a := &auditedServer{Trail: server.Audit, address: l.Addr().String()}
	a.Propose = func(_ context.Context, c state.Command) (state.Outcome, error) {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.logged = append(a.logged, c.By+": "+c.RecordChange.What)
		return state.Outcome{}, nil
	}
	var serving sync.WaitGroup
	serving.Go(func() { server.Serve(t.Context(), l) })
	t.Cleanup(serving.Wait)
	return a
}

func (a *auditedServer) changes() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	all := slices.Clone(a.logged)
	for _, r := range a.Book.All() {
		if r.Granted {
			all = append(all, r.Who+": "+r.What)
		}
	}
	return all
}

func TestEveryAdministrativeMethodIsAudited(t *testing.T) {
	t.Parallel()
	f := newSecured(t, 2)
	server := newAuditedServer(t, etcd.NewServer(f.nodes[0].Service))
	conn, token, recorded := connect(t, server.address).ActiveConnection(), f.login("root"), map[string]bool{}
	other := f.nodes[1].Log.View().Self
	for _, c := range append(slices.Clone(gateCases), gateCase{method: "AuthEnable", body: "{}"}, gateCase{method: "MoveLeader", body: fmt.Sprintf(`{"targetID": "%d"}`, uint64(other))}) {
		if !etcd.NeedsRoot(c.method) && c.method != "Alarm" && c.method != "Put" {
			continue
		}
		before := len(server.changes())
		c.send(t, conn, server.address, token)
		recorded[c.method] = recorded[c.method] || len(server.changes()) > before
	}
	f.nodes[1].Await(func(v core.View) bool { return v.Leading })
	for method, has := range recorded {
		if wants := method != "Put" && !slices.Contains(changesNothing, method); has != wants {
			t.Errorf("%s has left a record: %v", method, has)
		}
	}
	for _, change := range server.changes() {
		if !strings.HasPrefix(change, "root (etcd user) at 127.0.0.1: ") {
			t.Errorf("the author is missing in %q", change)
		}
	}
}

func TestFailedLoginsAreRecordedWithoutPasswords(t *testing.T) {
	t.Parallel()
	server := newAuditedServer(t, etcd.NewServer(newSecured(t, 1).nodes[0].Service))
	c := clientv3.NewAuth(connect(t, server.address))
	for _, login := range [][2]string{{"a", "hunter1"}, {"a", "hunter2"}, {"hunter3", "a"}} {
		if _, err := c.Authenticate(t.Context(), login[0], login[1]); err == nil {
			t.Fatal(login, "was accepted")
		}
	}
	got := server.Book.All()
	if len(got) != 2 || got[0].Who != "a (etcd user) at 127.0.0.1" || got[0].Count != 2 || strings.Contains(fmt.Sprint(got), "hunter") {
		t.Errorf("the records are %+v", got)
	}
}
