package etcd_test

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

var (
	peerProgram = flag.String("etcd", "etcd", "the real server to compare with")
	peerSeed    = flag.Uint64("seed", 1, "of the random requests")
	peerRounds  = flag.Int("requests", 2000, "how many of them")
)

// startPeer runs a real etcd on sockets in a folder of its own.
func startPeer(t *testing.T) *grpc.ClientConn {
	if _, err := exec.LookPath(*peerProgram); err != nil {
		testenv.Missing(t, "etcd is not installed")
	}
	const clients, peers = "unix://localhost:1", "unix://localhost:2" // the names of files
	cmd := exec.CommandContext(t.Context(), *peerProgram, "--data-dir=data", "--bcrypt-cost=4", "--listen-client-urls="+clients, "--advertise-client-urls="+clients,
		"--listen-peer-urls="+peers, "--initial-advertise-peer-urls="+peers, "--initial-cluster=default="+peers)
	cmd.Dir = must(os.MkdirTemp("", "etcd")) // a socket's path is short
	check(cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // it was killed
		check(os.RemoveAll(cmd.Dir))
	})
	c := connect(t, "unix://"+filepath.Join(cmd.Dir, "localhost:1"))
	must(c.Get(t.Context(), "ready"))
	return dialWithoutRetries(t, c.Endpoints()[0])
}

// dialWithoutRetries avoids clientv3, which repeats a request with a revoked token a hundred times.
func dialWithoutRetries(t *testing.T, target string) *grpc.ClientConn {
	conn := must(grpc.NewClient(target, grpc.WithTransportCredentials(insecure.NewCredentials())))
	t.Cleanup(func() { conn.Close() })
	return conn
}

// draw makes random requests on a few keys and leases, so that they meet.
type draw struct {
	*rand.Rand
	revision int64
	old      bool // the real server is etcd 3.4
	enabled  bool // authentication
	exists   map[string]bool
	logins   map[string]peerLogin
	leader   *v3electionpb.LeaderKey // of the last campaign
}

func (d *draw) oneIn(n int) bool { return d.IntN(n) == 0 }

func (d *draw) key() []byte {
	if d.oneIn(200) {
		return nil
	}
	return []byte([]string{"a", "a/1", "a/2", "b", "b\x00", "c", "\xff"}[d.IntN(7)])
}

func (d *draw) end() []byte { return [][]byte{nil, nil, nil, {0}, d.key(), []byte("a0")}[d.IntN(6)] }

func (d *draw) lease() int64 { return int64(max(0, d.IntN(9)-5)) }

// past is mostly no revision, else one near the present.
func (d *draw) past() int64 {
	if d.oneIn(5) {
		return max(0, d.revision+2-d.Int64N(25))
	}
	return 0
}

func (d *draw) get() *pb.RangeRequest {
	r := &pb.RangeRequest{
		Key: d.key(), RangeEnd: d.end(), Limit: int64(d.IntN(4)), Revision: d.past(), KeysOnly: d.oneIn(5), CountOnly: d.oneIn(9),
		MinModRevision: d.past(), MaxModRevision: d.past(), MinCreateRevision: d.past(), MaxCreateRevision: d.past(), SortOrder: pb.RangeRequest_SortOrder(d.IntN(3)),
	}
	if r.SortOrder != pb.RangeRequest_NONE { // without an order etcd applies the limit before it sorts
		r.SortTarget = pb.RangeRequest_SortTarget(d.IntN(5))
	}
	return r
}

// put has at most one fault: releases of etcd differ in which one they name.
func (d *draw) put() *pb.PutRequest {
	r := &pb.PutRequest{Key: d.key(), Value: fmt.Append(nil, d.IntN(5)), PrevKv: d.oneIn(2)}
	switch d.IntN(12) {
	case 0:
		r.IgnoreValue, r.Value = true, r.Value[:d.IntN(2)]
	case 1:
		r.IgnoreLease, r.Lease = true, d.lease()
	default:
		r.Lease = d.lease()
	}
	return r
}

func (d *draw) del() *pb.DeleteRangeRequest {
	return &pb.DeleteRangeRequest{Key: d.key(), RangeEnd: d.end(), PrevKv: d.oneIn(2)}
}

func (d *draw) compare() *pb.Compare {
	c := &pb.Compare{Key: d.key(), RangeEnd: d.end(), Result: pb.Compare_CompareResult(d.IntN(4)), Target: pb.Compare_CompareTarget(d.IntN(5))}
	switch c.Target {
	case pb.Compare_VERSION:
		c.TargetUnion = &pb.Compare_Version{Version: d.Int64N(3)}
	case pb.Compare_CREATE:
		c.TargetUnion = &pb.Compare_CreateRevision{CreateRevision: d.past()}
	case pb.Compare_MOD:
		c.TargetUnion = &pb.Compare_ModRevision{ModRevision: d.past()}
	case pb.Compare_VALUE:
		c.TargetUnion = &pb.Compare_Value{Value: fmt.Append(nil, d.IntN(5))}
	case pb.Compare_LEASE:
		c.TargetUnion = &pb.Compare_Lease{Lease: d.lease()}
	}
	return c
}

func (d *draw) steps(depth int) (steps []*pb.RequestOp) {
	for range d.IntN(4) {
		step := &pb.RequestOp{}
		switch n := d.IntN(7); {
		case n < 3:
			step.Request = &pb.RequestOp_RequestPut{RequestPut: d.put()}
		case n == 3:
			r := d.del()
			if slices.Equal(r.RangeEnd, []byte{0}) { // etcd overlooks a put into a range without an end
				r.RangeEnd = nil
			}
			step.Request = &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: r}
		case n == 4 && depth > 0 && len(steps) == 0: // and what two inner transactions write
			step.Request = &pb.RequestOp_RequestTxn{RequestTxn: d.txn(depth - 1)}
		default:
			r := d.get()
			r.Revision = 0 // it names the faults of puts before those of ranges
			step.Request = &pb.RequestOp_RequestRange{RequestRange: r}
		}
		steps = append(steps, step)
	}
	return steps
}

func (d *draw) txn(depth int) *pb.TxnRequest {
	r := &pb.TxnRequest{Success: d.steps(depth), Failure: d.steps(depth)}
	for range d.IntN(3) {
		r.Compare = append(r.Compare, d.compare())
	}
	return r
}

// call is a request, the method for it, and an empty answer.
func (d *draw) call() (method string, request, answer proto.Message) {
	switch n, id := d.IntN(100), 1+d.Int64N(3); {
	case n < 25:
		return pb.KV_Put_FullMethodName, d.put(), &pb.PutResponse{}
	case n < 50:
		return pb.KV_Range_FullMethodName, d.get(), &pb.RangeResponse{}
	case n < 55:
		return pb.KV_DeleteRange_FullMethodName, d.del(), &pb.DeleteRangeResponse{}
	case n < 88:
		return pb.KV_Txn_FullMethodName, d.txn(2), &pb.TxnResponse{}
	case n < 90:
		return pb.KV_Compact_FullMethodName, &pb.CompactionRequest{Revision: max(1, d.revision+1-d.Int64N(20))}, &pb.CompactionResponse{}
	case n < 95:
		return pb.Lease_LeaseGrant_FullMethodName, &pb.LeaseGrantRequest{ID: id, TTL: 3600}, &pb.LeaseGrantResponse{}
	case n < 97:
		return pb.Lease_LeaseRevoke_FullMethodName, &pb.LeaseRevokeRequest{ID: id}, &pb.LeaseRevokeResponse{}
	default:
		return pb.Lease_LeaseTimeToLive_FullMethodName, &pb.LeaseTimeToLiveRequest{ID: id, Keys: true}, &pb.LeaseTimeToLiveResponse{}
	}
}

var sameAnswer = []cmp.Option{
	protocmp.Transform(),
	protocmp.IgnoreFields(&pb.ResponseHeader{}, "cluster_id", "member_id", "raft_term"),
	protocmp.IgnoreFields(&pb.LeaseTimeToLiveResponse{}, "TTL"),
	protocmp.IgnoreFields(&pb.AuthenticateResponse{}, "token"),
	protocmp.FilterField(&pb.LeaseTimeToLiveResponse{}, "keys", protocmp.SortRepeated(func(a, b []byte) bool { return string(a) < string(b) })),
}

// dropLeases clears the leases in responses to keys-only ranges, which etcd 3.7 usually omits.
func dropLeases(request, answer proto.Message) {
	switch a := answer.(type) {
	case *pb.RangeResponse:
		for _, k := range a.GetKvs() {
			if request.(*pb.RangeRequest).GetKeysOnly() {
				k.Lease = 0
			}
		}
	case *pb.TxnResponse:
		steps := request.(*pb.TxnRequest).GetFailure()
		if a.GetSucceeded() {
			steps = request.(*pb.TxnRequest).GetSuccess()
		}
		for i, response := range a.GetResponses() {
			dropLeases(steps[i].GetRequestRange(), response.GetResponseRange())
			dropLeases(steps[i].GetRequestTxn(), response.GetResponseTxn())
		}
	}
}

func watchAll(ctx context.Context, conn *grpc.ClientConn) (upTo func(revision int64) []*mvccpb.Event) {
	stream := must(pb.NewWatchClient(conn).Watch(ctx))
	check(stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{RangeEnd: []byte{0}, PrevKv: true}}}))
	seen := must(stream.Recv()).Header.Revision
	return func(revision int64) (events []*mvccpb.Event) {
		for ; seen < revision; seen = events[len(events)-1].Kv.ModRevision {
			events = append(events, must(stream.Recv()).Events...)
		}
		return events
	}
}

func TestRandomRequestsGetTheAnswersOfARealEtcd(t *testing.T) {
	t.Parallel()
	ctx, d := t.Context(), &draw{Rand: rand.New(rand.NewPCG(*peerSeed, 0)), revision: 1, exists: map[string]bool{}, logins: map[string]peerLogin{}}
	n := newCluster(t, 1, settings.Coordination{})[0]
	theirs, ours, admin := startPeer(t), dialWithoutRetries(t, n.Address), dialWithoutRetries(t, addressFor(t, n, etcd.Caller{}))
	d.old = strings.HasPrefix(must(pb.NewMaintenanceClient(theirs).Status(ctx, &pb.StatusRequest{})).Version, "3.4.")
	theirEvents, ourEvents, refused, accepted := watchAll(ctx, theirs), watchAll(ctx, admin), 0, map[string]int{}
	for i := range *peerRounds {
		method, request, want := d.next()
		got, sender := proto.Clone(want), d.sender(method, request)
		wantErr, gotErr := theirs.Invoke(withToken(ctx, sender.theirs), method, request, want), ours.Invoke(withToken(ctx, sender.ours), method, request, got)
		if _, login := request.(*pb.AuthenticateRequest); login && !d.enabled && gotErr == nil {
			continue // a difference that the manual lists: a correct password gets a token before authentication is enabled
		}
		if !d.old {
			dropLeases(request, want)
			dropLeases(request, got)
		}
		if diff := cmp.Diff(want, got, sameAnswer...); diff != "" || fmt.Sprint(gotErr) != fmt.Sprint(wantErr) {
			t.Errorf("request %d: %s %v\ngot %v, want %v\n%s", i, method, request, gotErr, wantErr, diff)
			if gotErr == nil || wantErr == nil { // the stores may differ now
				t.FailNow()
			}
		}
		if gotErr != nil {
			refused++
		} else {
			accepted[path.Base(method)]++
			d.record(request, want, got)
		}
		d.revision = max(d.revision, got.(interface{ GetHeader() *pb.ResponseHeader }).GetHeader().GetRevision())
		if diff := cmp.Diff(theirEvents(d.revision), ourEvents(d.revision), sameAnswer...); diff != "" {
			t.Fatalf("the events of request %d: %s %v\n%s", i, method, request, diff)
		}
	}
	t.Logf("%d requests, %d refused, %d revisions; accepted: %v", *peerRounds, refused, d.revision, accepted)
}
