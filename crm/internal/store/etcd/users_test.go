package etcd_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"go.uber.org/zap"
	"golang.org/x/crypto/bcrypt"
	"google.golang.org/grpc/metadata"

	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
	"github.com/holdfast-ha/holdfast/crm/internal/store/storetest"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// secured is a cluster with authentication. The users a and b have their own spaces, and helper has a role for a's keys.
type secured struct {
	t     *testing.T
	nodes []*storetest.Node
	admin *clientv3.Client // as on the control socket
	users pb.AuthClient    // the same connection
}

func newSecured(t *testing.T, size int) *secured {
	ctx, nodes := t.Context(), newCluster(t, size, settings.Coordination{Spaces: []settings.Space{
		{Prefix: "/names/db/", Clients: []string{"a"}}, {Prefix: "/a/", Clients: []string{"a"}}, {Prefix: "/b/", Clients: []string{"b"}},
	}})
	admin := connect(t, addressFor(t, nodes[0], etcd.Caller{}))
	f := &secured{t, nodes, admin, pb.NewAuthClient(admin.ActiveConnection())}
	must(admin.RoleAdd(ctx, "helpers"))
	must(admin.RoleGrantPermission(ctx, "helpers", "/a/", "/a0", clientv3.PermissionType(clientv3.PermReadWrite)))
	f.addUser("root", "root").addUser("a").addUser("b").addUser("helper", "helpers")
	must(admin.AuthEnable(ctx))
	c, asTenant := connect(t, nodes[0].Address), withToken(ctx, f.login("a"))
	must(pb.NewLeaseClient(c.ActiveConnection()).LeaseGrant(asTenant, &pb.LeaseGrantRequest{ID: 424242, TTL: 3600}))
	must(c.Put(asTenant, "/a/secret", "value", clientv3.WithLease(424242)))
	return f
}

func cheapHash() string {
	return base64.StdEncoding.EncodeToString(must(bcrypt.GenerateFromPassword([]byte("password"), bcrypt.MinCost)))
}

func (f *secured) addUser(name string, roles ...string) *secured {
	must(f.users.UserAdd(f.t.Context(), &pb.AuthUserAddRequest{Name: name, HashedPassword: cheapHash()}))
	for _, role := range roles {
		must(f.admin.UserGrantRole(f.t.Context(), name, role))
	}
	return f
}

func (f *secured) login(name string) string {
	return must(f.admin.Authenticate(f.t.Context(), name, "password")).Token
}

func withToken(ctx context.Context, token string) context.Context {
	if token == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, token)
}

func TestAPasswordOpensASpace(t *testing.T) {
	t.Parallel()
	ctx, f := t.Context(), newSecured(t, 1)
	must(f.admin.UserChangePassword(ctx, "a", "open sesame"))
	c := must(clientv3.New(clientv3.Config{Endpoints: []string{f.nodes[0].Address}, Username: "a", Password: "open sesame", Logger: zap.NewNop()}))
	defer c.Close()
	must(c.KeepAliveOnce(ctx, 424242))
	if _, err := c.Put(ctx, "/b/key", ""); !errors.Is(err, rpctypes.ErrPermissionDenied) || must(c.Get(ctx, "/a/secret")).Count != 1 {
		t.Errorf("a write to another space gets %v", err)
	}
	check(bcrypt.CompareHashAndPassword(f.nodes[0].Store().Auth().Users["a"].Hash, []byte("open sesame")))
}

func TestAUserKeepsItsLeasesWhenItGetsASpace(t *testing.T) {
	t.Parallel()
	ctx, f := t.Context(), newSecured(t, 1)
	check(f.nodes[0].Do(ctx, kv.Op{Grant: &kv.Session{ID: 7, TTL: 600, Holder: share.Holder{Kind: share.User, Name: "a"}}}).Err)
	c := connect(t, f.nodes[0].Address)
	if _, err := c.Revoke(withToken(ctx, f.login("b")), 7); !errors.Is(err, rpctypes.ErrPermissionDenied) {
		t.Errorf("another tenant gets %v", err)
	}
	must(c.Revoke(withToken(ctx, f.login("a")), 7))
}

func TestARevocationSurvivesARestartWithoutQuorum(t *testing.T) {
	t.Parallel()
	f := newSecured(t, 3)
	must(f.admin.UserDelete(t.Context(), "helper"))
	n := f.nodes[0]
	for _, each := range f.nodes {
		each.Stop()
	}
	n.Start()
	n.AwaitReplay()
	if users := n.Store().Auth().Users; users["helper"].Hash != nil || users["a"].Hash == nil {
		t.Errorf("the users are %v", users)
	}
}

func TestGrantsAndRevocationsApplyOnEveryMember(t *testing.T) {
	t.Parallel()
	ctx, f := t.Context(), newSecured(t, 3)
	asHelper, restarted := withToken(ctx, f.login("helper")), f.nodes[2]
	restarted.Stop()
	for range 30 { // enough for a snapshot
		must(f.admin.Put(ctx, "filler", strings.Repeat(".", 4000)))
	}
	restarted.Start()
	restarted.Await(func(v core.View) bool { return v.Quorum })
	for _, n := range f.nodes {
		c := connect(t, n.Address)
		for _, op := range []clientv3.Op{clientv3.OpPut("/a/key", ""), clientv3.OpGet("/a/key")} {
			must(c.Do(asHelper, op))
			must(f.admin.UserRevokeRole(ctx, "helper", "helpers"))
			if _, err := c.Do(asHelper, op); !errors.Is(err, rpctypes.ErrPermissionDenied) {
				t.Errorf("a request after the revocation gets %v", err)
			}
			must(f.admin.UserGrantRole(ctx, "helper", "helpers"))
		}
	}
	outdated := kv.Op{Txn: kv.Single(&pb.PutRequest{Key: []byte("/a/key")}), Epoch: new(uint64)}
	if err := restarted.Do(ctx, outdated).Err; !errors.Is(err, rpctypes.ErrGRPCAuthOldRevision) {
		t.Errorf("a write that was checked before a revocation gets %v", err)
	}
	if !bytes.Equal(must(restarted.Store().AppendSnapshot(nil)), must(must(f.nodes[0].Latest(ctx)).AppendSnapshot(nil))) {
		t.Error("the members' stores differ")
	}
}

func TestRevocationClosesIdleStreamsAndWaitingCalls(t *testing.T) {
	t.Parallel()
	ctx, f := t.Context(), newSecured(t, 2)
	c, asHelper := connect(t, f.nodes[1].Address), withToken(ctx, f.login("helper"))
	conn, lease := c.ActiveConnection(), int64(must(c.Grant(asHelper, 3600)).ID)
	watch := must(pb.NewWatchClient(conn).Watch(asHelper))
	check(watch.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("/a/quiet")}}}))
	must(watch.Recv())
	keepalives := must(pb.NewLeaseClient(conn).LeaseKeepAlive(asHelper))
	check(keepalives.Send(&pb.LeaseKeepAliveRequest{ID: lease}))
	must(keepalives.Recv())
	leaders := must(v3electionpb.NewElectionClient(conn).Observe(asHelper, &v3electionpb.LeaderRequest{Name: []byte("/a")}))
	queue, locked := f.admin.Watch(ctx, "/a/", clientv3.WithPrefix(), clientv3.WithRev(must(leaders.Recv()).Header.Revision+1)), make(chan error)
	go func() {
		_, err := v3lockpb.NewLockClient(conn).Lock(asHelper, &v3lockpb.LockRequest{Name: []byte("/a"), Lease: lease})
		locked <- err
	}()
	<-queue
	must(f.admin.UserDelete(ctx, "helper"))
	for name, err := range map[string]error{
		"watch": errors.New(must(watch.Recv()).CancelReason), "lock": <-locked, "keepalive": keepalives.RecvMsg(&pb.LeaseKeepAliveResponse{}), "observer": leaders.RecvMsg(&v3electionpb.LeaderResponse{}),
	} {
		if !strings.Contains(fmt.Sprint(err), "invalid auth token") {
			t.Errorf("the %s gets %v", name, err)
		}
	}
	if keys := must(f.admin.Get(ctx, "/a/", clientv3.WithPrefix())); keys.Count != 1 {
		t.Errorf("the waiter is still in the queue: %v", keys.Kvs)
	}
}
