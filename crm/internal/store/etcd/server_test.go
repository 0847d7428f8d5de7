package etcd_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/membership/core"
)

func TestAMutexHasOneHolderAndGrowingTokens(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	var inside, token atomic.Int64
	var all sync.WaitGroup
	for _, n := range newCluster(t, 3, settings.Coordination{}) {
		c := connect(t, n.Address)
		mutex := concurrency.NewMutex(must(concurrency.NewSession(c)), "lock")
		all.Go(func() {
			for range 10 {
				check(mutex.Lock(ctx))
				holders, own := inside.Add(1), must(c.Get(ctx, mutex.Key())).Kvs[0].CreateRevision
				if before := token.Swap(own); holders != 1 || own <= before {
					t.Errorf("%d holders, and token %d after %d", holders, own, before)
				}
				inside.Add(-1)
				check(mutex.Unlock(ctx))
			}
		})
	}
	all.Wait()
}

func TestASilentLeaderOfAnElectionIsReplaced(t *testing.T) {
	t.Parallel()
	ctx, nodes := t.Context(), newCluster(t, 2, settings.Coordination{})
	silent := must(concurrency.NewSession(connect(t, nodes[0].Address), concurrency.WithTTL(2)))
	check(concurrency.NewElection(silent, "boss").Campaign(ctx, "first"))
	silent.Orphan()
	next := concurrency.NewElection(must(concurrency.NewSession(connect(t, nodes[1].Address))), "boss")
	check(next.Campaign(ctx, "second"))
	if left := must(silent.Client().TimeToLive(ctx, silent.Lease())).TTL; left != -1 || string(must(next.Leader(ctx)).Kvs[0].Value) != "second" {
		t.Errorf("the silent session has %d s left", left)
	}
}

func TestAMemberThatWasAwayCatchesUpBySnapshot(t *testing.T) {
	t.Parallel()
	ctx, nodes := t.Context(), newCluster(t, 3, settings.Coordination{})
	away, c := nodes[2], connect(t, nodes[0].Address)
	lease := must(c.Grant(ctx, 600)).ID
	away.Stop()
	for i := range 100 {
		must(c.Put(ctx, fmt.Sprint("key", i%7), strings.Repeat(".", 1000), clientv3.WithLease(lease)))
	}
	away.Start()
	away.Await(func(v core.View) bool { return v.Quorum })
	back, revision := connect(t, away.Address), int64(1)
	must(back.Get(ctx, "key0"))
	if !bytes.Equal(must(away.Store().AppendSnapshot(nil)), must(nodes[0].Store().AppendSnapshot(nil))) {
		t.Error("it has another store")
	}
	for news := back.Watch(ctx, "key", clientv3.WithPrefix(), clientv3.WithRev(2)); revision < 101; {
		answer := <-news
		check(answer.Err())
		for _, e := range answer.Events {
			if revision++; e.Kv.ModRevision != revision {
				t.Fatalf("revision %d, want %d", e.Kv.ModRevision, revision)
			}
		}
	}
}

func TestWithoutAMajority(t *testing.T) {
	t.Parallel()
	ctx, nodes := t.Context(), newCluster(t, 3, settings.Coordination{})
	c := connect(t, nodes[2].Address)
	news := c.Watch(clientv3.WithRequireLeader(ctx), "b")
	must(c.Put(ctx, "a", "1"))
	must(c.Put(ctx, "election/1", "leader"))
	leaders := must(v3electionpb.NewElectionClient(c.ActiveConnection()).Observe(clientv3.WithRequireLeader(ctx), &v3electionpb.LeaderRequest{Name: []byte("election")}))
	must(leaders.Recv())
	nodes[0].Stop()
	nodes[1].Stop()
	if _, err := leaders.Recv(); !errors.Is(err, rpctypes.ErrGRPCNoLeader) {
		t.Errorf("an observer that requires a leader gets %v", err)
	}
	stale := &pb.RangeRequest{Key: []byte("a"), Serializable: true}
	if _, err := pb.NewKVClient(c.ActiveConnection()).Range(clientv3.WithRequireLeader(ctx), stale); !errors.Is(err, rpctypes.ErrGRPCNoLeader) {
		t.Errorf("a serializable read that requires a leader gets %v", err)
	}
	if answer := <-news; !errors.Is(answer.Err(), rpctypes.ErrNoLeader) {
		t.Errorf("a watch that wants a leader gets %v", answer.Err())
	}
	if _, err := pb.NewKVClient(c.ActiveConnection()).Put(ctx, &pb.PutRequest{Key: []byte("a")}); !errors.Is(err, rpctypes.ErrGRPCNoLeader) {
		t.Errorf("a write gets %v", err)
	}
	if got := must(c.Get(ctx, "a", clientv3.WithSerializable())); string(got.Kvs[0].Value) != "1" {
		t.Errorf("a serializable read gets %v", got)
	}
}

func TestAWatchThatIsNotReadHoldsNobodyUpAndEnds(t *testing.T) {
	t.Parallel()
	ctx, n := t.Context(), newCluster(t, 1, settings.Coordination{Limits: settings.Limits{Quota: 1 << 20, BytesPerSecond: 1 << 30}})[0]
	stream := must(pb.NewWatchClient(connect(t, n.Address).ActiveConnection()).Watch(ctx))
	check(stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("a")}}}))
	answer, c, revision := must(stream.Recv()), connect(t, n.Address), int64(1)
	for range 200 { // more than the largest window of gRPC
		must(c.Put(ctx, "a", strings.Repeat(".", 128<<10)))
	}
	for ; !answer.Canceled && revision <= 200; answer = must(stream.Recv()) {
		for _, e := range answer.Events {
			if revision++; e.Kv.ModRevision != revision {
				t.Fatalf("revision %d, want %d", e.Kv.ModRevision, revision)
			}
		}
	}
	if answer.CompactRevision <= revision {
		t.Errorf("after revision %d it gets %v", revision, answer)
	}
}

func TestRequestsBeyondALimit(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	c := connect(t, newCluster(t, 1, settings.Coordination{})[0].Address)
	must(c.Put(ctx, strings.Repeat("k", 100_000), strings.Repeat(".", 1_400_000)))
	if left := must(c.TimeToLive(ctx, must(c.Grant(ctx, 9_000_000_000)).ID)).TTL; left < 8_999_999_000 {
		t.Errorf("the longest lease has %d s left", left)
	}
	for want, try := range map[string]func() (any, error){
		"request is too large": func() (any, error) { return c.Put(ctx, "a", strings.Repeat(".", 3<<19)) },
		"larger than max":      func() (any, error) { return c.Put(ctx, "a", strings.Repeat(".", 4<<20)) },
		"too large lease TTL":  func() (any, error) { return c.Grant(ctx, 9_000_000_001) },
		"does not serve etcdserverpb.Cluster/MemberRemove": func() (any, error) { return c.MemberRemove(ctx, 1) },
	} {
		if _, err := try(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func post(t *testing.T, url, body string) *http.Response {
	answer := must(http.DefaultClient.Do(must(http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(body)))))
	t.Cleanup(func() { answer.Body.Close() })
	return answer
}

func TestJSON(t *testing.T) {
	t.Parallel()
	url := "http://" + newCluster(t, 1, settings.Coordination{})[0].Address
	news := bufio.NewReader(post(t, url+"/v3/watch", `{"create_request": {"key": "YQ=="}}`).Body)
	must(news.ReadString('\n'))
	for _, c := range []struct {
		path, body string
		status     int
		want       string
	}{
		{"/v3/lease/grant", `{"ID": 5, "TTL": "30"}`, 200, `"ID":"5","TTL":"30"}`},
		{"/v3/kv/txn", `{"compare": [{"key": "YQ==", "target": "CREATE", "create_revision": 0}], "success": [{"request_put": {"key": "YQ==", "value": "MQ==", "lease": "5"}}]}`, 200, `"succeeded":true`},
		{"/v3beta/kv/range", `{"key": "YQ==", "new_field": 1}`, 200, `"kvs":[{"key":"YQ==","create_revision":"2","mod_revision":"2","version":"1","value":"MQ==","lease":"5"}],"count":"1"}`},
		{"/v3/lease/keepalive", `{"ID": "5"}`, 200, `"ID":"5","TTL":"30"}}`},
		{"/v3/cluster/member/list", ``, 200, `"name":"n1"`},
		{"/v3/kv/lease/revoke", `{"ID": 6}`, 404, `"code":5,"error":"etcdserver: requested lease not found"`},
		{"/v3/kv/put", `{"key": "YQ=`, 400, `cannot parse the request`},
		{"/v3/kv/put", `{"key": "/plain text"}`, 400, `base64`},
		{"/v3/kv/put", `{"key": "` + strings.Repeat("A", 5<<19) + `"}`, 400, `too large`},
		{"/v2/keys/a", ``, 501, `does not serve`},
		{"/version", ``, 200, `"etcdcluster":"3.6.0"`},
	} {
		answer := post(t, url+c.path, c.body)
		if got := string(must(io.ReadAll(answer.Body))); answer.StatusCode != c.status || !strings.Contains(got, c.want) {
			t.Errorf("%s: %d %s, want %d and %s", c.path, answer.StatusCode, got, c.status, c.want)
		}
	}
	if got := must(news.ReadString('\n')); !strings.HasPrefix(got, `{"result":{`) || !strings.Contains(got, `"events":[{"kv":{"key":"YQ=="`) {
		t.Errorf("the watch gets %s", got)
	}
	must(post(t, url+"/v3/kv/compaction", `{"revision": 2}`).Body.Read(make([]byte, 1)))
	if got := string(must(io.ReadAll(post(t, url+"/v3/watch", `{"create_request": {"key": "YQ==", "start_revision": 1}}`).Body))); !strings.Contains(got, `"compact_revision":"2"`) {
		t.Errorf("the stream of a compacted watch ends with %s", got)
	}
	page := must(http.NewRequest(http.MethodPost, url+"/v3/kv/put", strings.NewReader(`{"key": "YQ=="}`)))
	page.Header.Set("Origin", "https://example.com")
	if answer := must(http.DefaultClient.Do(page)); answer.Body.Close() != nil || answer.StatusCode != http.StatusForbidden {
		t.Errorf("a web page gets %s", answer.Status)
	}
}

func TestAClientHasOnlyItsSpacesAndSessions(t *testing.T) {
	t.Parallel()
	ctx, n := t.Context(), newCluster(t, 1, settings.Coordination{Spaces: []settings.Space{{Prefix: "/a/", Clients: []string{"app"}}, {Prefix: "/b/"}, {Prefix: "/names/shop/", Clients: []string{"app"}}}})[0]
	server := etcd.NewServer(n.Service)
	door := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { server.Answer(w, r, etcd.Caller{Client: "app"}) }))
	door.Config.Protocols = new(http.Protocols)
	door.Config.Protocols.SetUnencryptedHTTP2(true)
	door.Start()
	t.Cleanup(door.Close)
	c, foreign := connect(t, door.URL), must(connect(t, n.Address).Grant(ctx, 600)).ID
	own := must(c.Grant(ctx, 600)).ID
	must(c.Put(ctx, "/a/key", "", clientv3.WithLease(own)))
	must(c.KeepAliveOnce(ctx, own))
	if keys, leases := must(c.Get(ctx, "/a/", clientv3.WithPrefix())), must(c.Leases(ctx)); keys.Count != 1 || len(leases.Leases) != 1 {
		t.Errorf("it sees %v and %v", keys, leases)
	}
	for path, want := range map[string]int{"/names/shop": http.StatusNotFound, "/names/db": http.StatusForbidden} {
		answer := httptest.NewRecorder()
		if server.Answer(answer, httptest.NewRequest("GET", path, nil), etcd.Caller{Client: "app"}); answer.Code != want {
			t.Errorf("%s: %d, want %d", path, answer.Code, want)
		}
	}
	inner := clientv3.OpTxn([]clientv3.Cmp{clientv3.Compare(clientv3.Value("/b/key"), "=", "guess")}, nil, nil)
	for name, try := range map[string]func(context.Context) (any, error){
		"another space":     func(ctx context.Context) (any, error) { return c.Get(ctx, "/b/key") },
		"no space":          func(ctx context.Context) (any, error) { return c.Put(ctx, "/c", "") },
		"beyond its end":    func(ctx context.Context) (any, error) { return c.Delete(ctx, "/a/", clientv3.WithFromKey()) },
		"a deep comparison": func(ctx context.Context) (any, error) { return c.Txn(ctx).Else(inner).Commit() },
		"a watch": func(ctx context.Context) (any, error) {
			a := <-c.Watch(ctx, "/", clientv3.WithPrefix())
			return nil, a.Err()
		},
		"compaction":       func(ctx context.Context) (any, error) { return c.Compact(ctx, 2) },
		"revoking":         func(ctx context.Context) (any, error) { return c.Revoke(ctx, foreign) },
		"renewing":         func(ctx context.Context) (any, error) { return c.KeepAliveOnce(ctx, foreign) },
		"a session's keys": func(ctx context.Context) (any, error) { return c.TimeToLive(ctx, foreign) },
		"attaching to it":  func(ctx context.Context) (any, error) { return c.Put(ctx, "/a/key", "", clientv3.WithLease(foreign)) },
	} {
		if _, err := try(ctx); status.Code(err) != codes.PermissionDenied && !strings.Contains(fmt.Sprint(err), "permission denied") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
