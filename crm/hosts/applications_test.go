package hosts_test

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// The load on the store. Writers run at full speed, and should reach at least storeWrites.
const (
	storeAddress  = "127.0.0.1:2379"
	storeWrites   = 2000                  // a second
	storeValue    = 4 << 20 / storeWrites // bytes
	storeSessions = 10_000                // in the cluster
	storeWatches  = 10_000                // on each node
	sessionTTL    = 30                    // seconds; each is renewed three times within it
	largeRead     = 4 << 20 / storeValue  // keys
)

// applications are clients on every host that take all that the store allows. They never give up.
type applications struct {
	c    *cluster
	keys int // that fill the quota
	work sync.WaitGroup

	written, renewed, events, read atomic.Int64
	watching                       atomic.Int64
}

// dial connects as a program on that host does, in whatever boot it is.
func (a *applications) dial(host string) *grpc.ClientConn {
	conn, err := grpc.NewClient("passthrough:///"+storeAddress,
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: 200 * time.Millisecond, Multiplier: 1, MaxDelay: time.Second}, MinConnectTimeout: 10 * time.Second}),
		grpc.WithContextDialer(func(_ context.Context, address string) (conn net.Conn, err error) {
			err = hosts.Inside(a.c.lab.Init(host), func() (err error) {
				conn, err = net.Dial("tcp", address)
				return err
			})
			return conn, err
		}))
	a.c.must(err)
	a.c.t.Cleanup(func() { conn.Close() })
	return conn
}

func storeKey(i int) []byte { return fmt.Appendf(nil, "/load/%06d", i) }

// fillQuota writes keys until the store is full.
func (a *applications) fillQuota(ctx context.Context) {
	keys := pb.NewKVClient(a.dial("n1"))
	for _, step := range []int{100, 1} {
		for {
			txn := new(pb.TxnRequest)
			for i := range step {
				put := &pb.PutRequest{Key: storeKey(a.keys + i), Value: make([]byte, storeValue)}
				txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
			}
			_, err := keys.Txn(ctx, txn, grpc.WaitForReady(true))
			if status.Code(err) == codes.ResourceExhausted {
				break
			}
			a.c.must(err)
			a.keys += step
		}
	}
}

// fill grants the sessions and takes the whole quota.
func (a *applications) fill(ctx context.Context) {
	a.fillQuota(ctx)
	leases := pb.NewLeaseClient(a.dial("n1"))
	var granted atomic.Int64
	for range 100 {
		a.work.Go(func() {
			for id := granted.Add(1); id <= storeSessions; id = granted.Add(1) {
				if _, err := leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: id, TTL: sessionTTL}); err != nil {
					a.c.t.Error(err)
					return
				}
			}
		})
	}
	a.work.Wait()
}

// run starts the clients, which end with ctx.
func (a *applications) run(ctx context.Context) {
	var renewers []pb.LeaseClient
	for _, host := range a.c.lab.Hosts() {
		writer, reader, watcher := pb.NewKVClient(a.dial(host)), pb.NewKVClient(a.dial(host)), pb.NewWatchClient(a.dial(host))
		for range 100 {
			a.repeat(ctx, func(ctx context.Context) error { return a.write(ctx, writer) })
		}
		a.repeat(ctx, func(ctx context.Context) error { return a.readMuch(ctx, reader) })
		for first := 0; first < storeWatches; first += watchesOfAStream {
			a.repeat(ctx, func(ctx context.Context) error { return a.watch(ctx, watcher, first) })
		}
		renewers = append(renewers, pb.NewLeaseClient(a.dial(host)))
	}
	for first := int64(1); first <= storeSessions; first += sessionsOfAStream {
		turn, next := int(first/sessionsOfAStream), int64(0)
		a.repeat(ctx, func(ctx context.Context) error { // sessions outlive a host
			turn++
			return a.renew(ctx, renewers[turn%len(renewers)], first, &next)
		})
	}
}

// repeat pauses after a failure.
func (a *applications) repeat(ctx context.Context, do func(context.Context) error) {
	a.work.Go(func() {
		for ctx.Err() == nil {
			once, cancel := context.WithCancel(ctx)
			err := do(once)
			if cancel(); err != nil {
				_ = sleep.For(ctx, 100*time.Millisecond)
			}
		}
	})
}

func (a *applications) write(ctx context.Context, keys pb.KVClient) error {
	_, err := keys.Put(ctx, &pb.PutRequest{Key: storeKey(rand.N(min(a.keys, storeWatches))), Value: make([]byte, storeValue)})
	if err == nil {
		a.written.Add(1)
	}
	return err
}

// readMuch is serializable, so that it goes on while no node leads. Reads have no limit: without the
// pause they would take the processors that the writers need to reach theirs.
func (a *applications) readMuch(ctx context.Context, keys pb.KVClient) error {
	if err := sleep.For(ctx, 200*time.Millisecond); err != nil {
		return err
	}
	first := rand.N(a.keys - largeRead)
	answer, err := keys.Range(ctx, &pb.RangeRequest{Key: storeKey(first), RangeEnd: storeKey(first + largeRead), Serializable: true})
	a.read.Add(int64(len(answer.GetKvs()) * storeValue))
	return err
}

const watchesOfAStream, sessionsOfAStream = 100, 1000

// watch has one watch for each of some keys, so every write is an event on every host.
func (a *applications) watch(ctx context.Context, watcher pb.WatchClient, first int) error {
	stream, err := watcher.Watch(ctx)
	for i := 0; err == nil && i < watchesOfAStream; i++ {
		err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: storeKey(first + i)}}})
	}
	for err == nil {
		var news *pb.WatchResponse
		if news, err = stream.Recv(); news.GetCanceled() {
			return fmt.Errorf("a watch has ended: %v", news)
		} else if news.GetCreated() {
			a.watching.Add(1)
			defer a.watching.Add(-1)
		}
		a.events.Add(int64(len(news.GetEvents())))
	}
	return err
}

// renew goes round some sessions, ten at a time. next is where it goes on.
func (a *applications) renew(ctx context.Context, leases pb.LeaseClient, first int64, next *int64) error {
	const together = 10
	stream, err := leases.LeaseKeepAlive(ctx)
	if err != nil {
		return err
	}
	a.work.Go(func() {
		for answer, err := stream.Recv(); err == nil; answer, err = stream.Recv() {
			a.renewed.Add(min(answer.TTL, 1))
		}
	})
	for tick := time.Tick(sessionTTL * time.Second / 3 / (sessionsOfAStream / together)); err == nil; <-tick {
		for i := 0; err == nil && i < together; i++ {
			err = stream.Send(&pb.LeaseKeepAliveRequest{ID: first + *next})
			*next = (*next + 1) % sessionsOfAStream
		}
	}
	return err
}

// meter returns a function that says what the clients have got each second since this call.
func (a *applications) meter() func() (writes float64, text string) {
	began, written, renewed, events, read := time.Now(), a.written.Load(), a.renewed.Load(), a.events.Load(), a.read.Load()
	return func() (float64, string) {
		rate := func(now *atomic.Int64, before int64) float64 {
			return float64(now.Load()-before) / time.Since(began).Seconds()
		}
		writes := rate(&a.written, written)
		return writes, fmt.Sprintf("%.0f writes, %.0f keepalives, %.0f events and %.0f MiB of reads a second",
			writes, rate(&a.renewed, renewed), rate(&a.events, events), rate(&a.read, read)/(1<<20))
	}
}
