package etcd_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/storetest"
)

// lockServer returns a client of a server without a disk.
func lockServer(t *testing.T) *clientv3.Client {
	store, l := storetest.AloneWith(t, settings.Coordination{}), must(net.Listen("tcp", "127.0.0.1:0"))
	var running sync.WaitGroup
	running.Go(func() { etcd.NewServer(store).Serve(t.Context(), l) })
	t.Cleanup(running.Wait)
	return connect(t, l.Addr().String())
}

// onBothServers checks the same expectations against Holdfast and a real etcd.
func onBothServers(t *testing.T, test func(*testing.T, *clientv3.Client, *grpc.ClientConn)) {
	t.Parallel()
	t.Run("holdfast", func(t *testing.T) {
		c := lockServer(t)
		test(t, c, c.ActiveConnection())
	})
	t.Run("etcd", func(t *testing.T) {
		c, conn := clientv3.NewCtxClient(t.Context()), startPeer(t)
		defer c.Close()
		c.KV, c.Watcher = clientv3.NewKVFromKVClient(pb.NewKVClient(conn), c), clientv3.NewWatchFromWatchClient(pb.NewWatchClient(conn), c)
		c.Lease = clientv3.NewLeaseFromLeaseClient(pb.NewLeaseClient(conn), c, time.Minute)
		test(t, c, conn)
	})
}

func wantUnknown(t *testing.T, err error, text string) {
	t.Helper()
	if s := status.Convert(err); s.Code() != codes.Unknown || s.Message() != text {
		t.Errorf("got %v, want %q", err, text)
	}
}

// awaitQueueLength waits until the lock "l" has n keys.
func awaitQueueLength(t *testing.T, c *clientv3.Client, n int64) {
	for {
		keys := must(c.Get(t.Context(), "l/", clientv3.WithPrefix(), clientv3.WithCountOnly()))
		if keys.Count == n {
			return
		}
		ctx, cancel := context.WithCancel(t.Context())
		<-c.Watch(ctx, "l/", clientv3.WithPrefix(), clientv3.WithRev(keys.Header.Revision+1))
		cancel()
	}
}

func TestLockService(t *testing.T) {
	onBothServers(t, func(t *testing.T, c *clientv3.Client, conn *grpc.ClientConn) {
		ctx, locks, results := t.Context(), v3lockpb.NewLockClient(conn), make(chan error, 1)
		lock := func(ctx context.Context, lease clientv3.LeaseID) {
			_, err := locks.Lock(ctx, &v3lockpb.LockRequest{Name: []byte("l"), Lease: int64(lease)})
			results <- err
		}
		lock(ctx, 99)
		wantUnknown(t, <-results, "etcdserver: requested lease not found")
		held := must(locks.Lock(ctx, &v3lockpb.LockRequest{Name: []byte("l")}))
		key := must(c.Get(ctx, string(held.Key))).Kvs[0]
		if ttl := must(c.TimeToLive(ctx, clientv3.LeaseID(key.Lease))).GrantedTTL; ttl != 60 || key.CreateRevision != held.Header.Revision {
			t.Errorf("%v has the key %v and a TTL of %d", held, key, ttl)
		}
		lock(ctx, clientv3.LeaseID(key.Lease)) // the holder does not wait
		check(<-results)

		lease := must(c.Grant(ctx, 600)).ID
		impatient, cancel := context.WithCancel(ctx)
		go lock(impatient, lease)
		awaitQueueLength(t, c, 2)
		cancel()
		<-results
		awaitQueueLength(t, c, 1)

		go lock(ctx, lease)
		awaitQueueLength(t, c, 2)
		must(c.Revoke(ctx, lease))
		must(locks.Unlock(ctx, &v3lockpb.UnlockRequest{Key: held.Key}))
		// etcd 3.4 grants the lock although the lease is gone.
		if err := <-results; !strings.HasPrefix(must(pb.NewMaintenanceClient(conn).Status(ctx, &pb.StatusRequest{})).Version, "3.4.") {
			wantUnknown(t, err, "mutex: session is expired")
		}
	})
}

func TestAThousandWaitersFollowAClientSideMutex(t *testing.T) {
	t.Parallel()
	ctx, c := t.Context(), lockServer(t)
	locks, mutex := v3lockpb.NewLockClient(c.ActiveConnection()), concurrency.NewMutex(must(concurrency.NewSession(c)), "l")
	check(mutex.Lock(ctx))
	var holders atomic.Int64
	holders.Store(1)
	var waiters sync.WaitGroup
	for range 1000 {
		waiters.Go(func() {
			held := must(locks.Lock(ctx, &v3lockpb.LockRequest{Name: []byte("l"), Lease: int64(must(c.Grant(ctx, 600)).ID)}))
			if n := holders.Add(1); n != 1 {
				t.Errorf("%d holders", n)
			}
			must(c.Get(ctx, string(held.Key)))
			holders.Add(-1)
			must(locks.Unlock(ctx, &v3lockpb.UnlockRequest{Key: held.Key}))
		})
	}
	awaitQueueLength(t, c, 1001)
	holders.Add(-1)
	check(mutex.Unlock(ctx))
	waiters.Wait()
}

func TestElectionService(t *testing.T) {
	onBothServers(t, func(t *testing.T, c *clientv3.Client, conn *grpc.ClientConn) {
		ctx, elections, name := t.Context(), v3electionpb.NewElectionClient(conn), []byte("l")
		observer := must(elections.Observe(ctx, &v3electionpb.LeaderRequest{Name: name}))
		observe := func(want string) {
			t.Helper()
			if got := must(observer.Recv()); string(got.Kv.Value) != want {
				t.Errorf("observed %v, want %s", got, want)
			}
		}
		_, err := elections.Leader(ctx, &v3electionpb.LeaderRequest{Name: name})
		wantUnknown(t, err, "election: no leader")
		_, err = elections.Resign(ctx, &v3electionpb.ResignRequest{})
		wantUnknown(t, err, `"leader" field must be provided`)
		leader := must(elections.Campaign(ctx, &v3electionpb.CampaignRequest{Name: name, Value: []byte("a")})).Leader
		observe("a")
		successor, elected := concurrency.NewElection(must(concurrency.NewSession(c)), "l"), make(chan error)
		go func() { elected <- successor.Campaign(ctx, "d") }()
		awaitQueueLength(t, c, 2)
		must(elections.Proclaim(ctx, &v3electionpb.ProclaimRequest{Leader: leader, Value: []byte("b")}))
		must(elections.Campaign(ctx, &v3electionpb.CampaignRequest{Name: name, Value: []byte("c"), Lease: leader.Lease}))
		must(elections.Resign(ctx, &v3electionpb.ResignRequest{Leader: leader}))
		check(<-elected)
		observe("b")
		observe("c")
		observe("d")
		_, err = elections.Proclaim(ctx, &v3electionpb.ProclaimRequest{Leader: leader})
		wantUnknown(t, err, "election: not leader")
	})
}

func TestLocksAndElectionsInJSON(t *testing.T) {
	t.Parallel()
	c := lockServer(t)
	url := "http://" + c.Endpoints()[0] + "/v3/"
	for _, call := range [][3]string{
		{"lease/grant", `{"TTL":600,"ID":7}`, `"ID":"7"`},
		{"lock/lock", `{"name":"bA==","lease":7}`, `"key":"bC83"`},
		{"election/campaign", `{"name":"bQ==","lease":7}`, `"leader":{"name":"bQ==","key":"bS83","rev":"3","lease":"7"}`},
		{"election/observe", `{"name":"bQ=="}`, `"kv":{"key":"bS83"`},
	} {
		answer := must(http.Post(url+call[0], "application/json", strings.NewReader(call[1])))
		if got := must(bufio.NewReader(answer.Body).ReadString('\n')); !strings.Contains(got, call[2]) {
			t.Errorf("%s: %s", call[0], got)
		}
		answer.Body.Close()
	}
	// A waiter that disconnects leaves the queue.
	waiter := must(net.Dial("tcp", c.Endpoints()[0]))
	check(must(http.NewRequest(http.MethodPost, url+"lock/lock", io.MultiReader(strings.NewReader(`{"name":"bA=="}`)))).Write(waiter))
	awaitQueueLength(t, c, 2)
	waiter.Close()
	awaitQueueLength(t, c, 1)
	if leases := must(c.Leases(t.Context())).Leases; len(leases) != 2 {
		t.Errorf("the waiter stayed until its lease expired: %v", leases)
	}
}

func TestACanceledRepetitionKeepsTheLock(t *testing.T) {
	t.Parallel()
	c := connect(t, newCluster(t, 1, settings.Coordination{})[0].Address)
	locks := v3lockpb.NewLockClient(c.ActiveConnection())
	request := &v3lockpb.LockRequest{Name: []byte("l"), Lease: int64(must(c.Grant(t.Context(), 600)).ID)}
	held := must(locks.Lock(t.Context(), request))
	for i := range time.Duration(200) { // some of these deadlines pass while the call waits for the log
		ctx, cancel := context.WithTimeout(t.Context(), i*10*time.Microsecond)
		_, _ = locks.Lock(ctx, request)
		cancel()
	}
	if keys := must(c.Get(t.Context(), string(held.Key))).Kvs; len(keys) != 1 || keys[0].CreateRevision != held.Header.Revision {
		t.Errorf("the lock of revision %d was released: %v", held.Header.Revision, keys)
	}
}
