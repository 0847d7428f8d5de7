package etcd_test

import (
	"errors"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

func TestOnlyUnusedTokensExpire(t *testing.T) {
	t.Parallel()
	ctx, f := t.Context(), newSecured(t, 2)
	leader, follower := etcd.NewServer(f.nodes[0].Service), etcd.NewServer(f.nodes[1].Service)
	address := newAuditedServer(t, follower).address
	c, idle, occasional, streaming := connect(t, address), f.login("a"), f.login("a"), f.login("a")
	keepalives := must(pb.NewLeaseClient(c.ActiveConnection()).LeaseKeepAlive(withToken(ctx, streaming)))
	check(keepalives.Send(&pb.LeaseKeepAliveRequest{ID: 424242}))
	must(keepalives.Recv())
	library := must(clientv3.New(clientv3.Config{Endpoints: []string{address}, Username: "a", Password: "password", Logger: zap.NewNop()}))
	defer library.Close()
	for period := 1; period <= 21; period++ {
		if period%5 == 0 {
			must(c.Get(withToken(ctx, occasional), "/a/key"))
		}
		follower.ReportTokens(ctx)
		leader.ReportTokens(ctx)
		must(f.nodes[0].Latest(ctx))
		must(f.nodes[1].Latest(ctx))
	}
	elsewhere := connect(t, f.nodes[0].Address)
	for token, want := range map[string]error{idle: rpctypes.ErrInvalidAuthToken, occasional: nil, streaming: nil} {
		if _, err := elsewhere.Get(withToken(ctx, token), "/a/key"); !errors.Is(err, want) {
			t.Errorf("a token gets %v, want %v", err, want)
		}
	}
	must(library.Put(ctx, "/a/key", "the library logs in again"))
}

func TestEnablingAuthenticationKeepsClientsWithPasswords(t *testing.T) {
	t.Parallel()
	ctx, n := t.Context(), newCluster(t, 1, settings.Coordination{Spaces: []settings.Space{{Prefix: "/a/", Clients: []string{"early", "late"}}}})[0]
	admin := connect(t, addressFor(t, n, etcd.Caller{}))
	f := (&secured{t: t, admin: admin, users: pb.NewAuthClient(admin.ActiveConnection())}).addUser("root", "root").addUser("late")
	watches, clients := map[string]clientv3.WatchChan{}, map[string]*clientv3.Client{}
	for _, name := range []string{"early", "late", "stranger"} { // the user early does not exist yet
		c := must(clientv3.New(clientv3.Config{Endpoints: []string{n.Address}, Username: name, Password: "password", Logger: zap.NewNop()}))
		defer c.Close()
		clients[name], watches[name] = c, c.Watch(ctx, "/a/key", clientv3.WithCreatedNotify())
		<-watches[name]
	}
	lease := must(clients["late"].Grant(ctx, 600)).ID
	must(f.addUser("early").admin.AuthEnable(ctx))
	must(admin.Put(ctx, "/a/key", "after"))
	for name, w := range watches {
		if answer := <-w; (len(answer.Events) == 1) != (name != "stranger") {
			t.Errorf("the watch of %s gets %v, %v", name, answer.Events, answer.Err())
		}
	}
	must(clients["late"].KeepAliveOnce(ctx, lease))
}
