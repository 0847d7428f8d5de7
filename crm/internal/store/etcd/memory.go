package etcd

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
)

// gRPC buffers whatever has half arrived, and whatever its client does not read. So each connection has an account of
// those bytes. When a holder has used its share, its large messages wait. If that does not help, the largest holder loses a connection.
const (
	maxHeld   = 128 << 20
	smallHeld = 64 << 10 // an account below this never waits
	roomLimit = 3 * time.Second
	roomPause = 10 * time.Millisecond
)

// memory is the accounts of one node.
type memory struct {
	turn chan struct{} // one value: somebody looks for room

	mu         sync.Mutex
	held       share.Ledger // the accounts' buffered bytes
	allPending share.Ledger // the accounts' pending bytes
	accounts   map[*account]bool
}

// account is that of a connection, or of a request by HTTP.
type account struct {
	*memory
	in, out int // bytes since its last whole message; bytes of answers that are not written yet
	abort   func()
	holder  share.Holder
	pending int64 // bytes of unanswered writes
}

func (m *memory) open(holder share.Holder, abort func()) *account {
	m.mu.Lock()
	defer m.mu.Unlock()
	a := &account{memory: m, holder: holder, abort: abort}
	m.accounts[a] = true
	return a
}

func (a *account) close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.forget()
}

func (a *account) forget() {
	a.held.Add(a.holder, -int64(a.in+a.out))
	a.in, a.out = 0, 0
	delete(a.accounts, a)
}

// add changes one of its two sums, which does not fall below 0.
func (a *account) add(sum *int, bytes int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if bytes = max(bytes, -*sum); a.accounts[a] {
		*sum += bytes
		a.held.Add(a.holder, int64(bytes))
	}
}

func (a *account) hasRoom(bytes int) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.in+a.out+bytes < smallHeld || mayGrow(a.held.Of(a.holder, maxHeld)) || !a.accounts[a]
}

// mayGrow reports whether a holder may buffer another message. Messages are counted after they are
// admitted, so a busy holder can exceed the whole limit. Small holders therefore have a reserve above it.
func mayGrow(u share.Usage) bool { return u.Fits(1) || u.Held < u.Limit/16 && u.Total < 2*u.Limit }

// awaitRoom returns when the account may grow.
func (a *account) awaitRoom(ctx context.Context, bytes int) error {
	if a.hasRoom(bytes) {
		return nil
	}
	select {
	case a.turn <- struct{}{}:
		defer func() { <-a.turn }()
	case <-ctx.Done():
	}
	for since := time.Now(); !a.hasRoom(bytes) && ctx.Err() == nil; time.Sleep(roomPause) {
		if time.Since(since) >= roomLimit {
			a.closeLargest()
		}
	}
	return status.FromContextError(ctx.Err()).Err()
}

func (m *memory) closeLargest() {
	m.mu.Lock()
	defer m.mu.Unlock()
	largest := &account{memory: m, holder: m.held.Largest(maxHeld).Holder, abort: func() {}}
	for a := range m.accounts {
		if a.holder == largest.holder && a.in+a.out > largest.in+largest.out {
			largest = a
		}
	}
	largest.forget()
	largest.abort()
}

// read does not wait while the account is mostly answers: those leave only when the client's window updates are read.
func (a *account) read(from io.Reader, b []byte) (int, error) {
	a.mu.Lock()
	answering := a.out > a.in
	a.mu.Unlock()
	a.awaitWrites()
	if !answering {
		_ = a.awaitRoom(context.Background(), 0) // it ends in time
	}
	n, err := from.Read(b)
	a.add(&a.in, n)
	return n, err
}

func (a *account) write(to io.Writer, b []byte) (int, error) {
	n, err := to.Write(b)
	a.add(&a.out, -n)
	return n, err
}

func (a *account) received() { a.add(&a.in, -2*maxHeld) }

func (a *account) answers(ctx context.Context, m any) error {
	size := sizeOf(m)
	err := a.awaitRoom(ctx, size)
	if err == nil {
		a.add(&a.out, size)
	}
	return err
}

// sizeOf is at most the bytes on the wire. Events are the most frequent answers, and are only added up.
func sizeOf(m any) (bytes int) {
	news, isNews := m.(*pb.WatchResponse)
	if !isNews {
		return proto.Size(m.(proto.Message))
	}
	for _, e := range news.Events {
		bytes += len(e.Kv.Key) + len(e.Kv.Value) + len(e.PrevKv.GetValue()) + 6
	}
	return bytes
}

type accountKey struct{}

// accountedAddr carries a connection's account to its calls, since gRPC shows them nothing else of it.
type accountedAddr struct {
	net.Addr
	*account
}

func accountOf(ctx context.Context) *account {
	if a, byHTTP := ctx.Value(accountKey{}).(*account); byHTTP {
		return a
	}
	p, _ := peer.FromContext(ctx)
	return p.Addr.(accountedAddr).account
}

func accountCall(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	a := accountOf(ctx)
	a.received()
	size := pendingSize(request)
	a.addPending(size)
	answer, err := handle(ctx, request)
	a.addPending(-size)
	if err != nil {
		return nil, err
	}
	return answer, a.answers(ctx, answer)
}

func accountStream(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	return handle(server, accountedStream{stream, accountOf(stream.Context())})
}

type accountedStream struct {
	grpc.ServerStream
	account *account
}

// RecvMsg implements grpc.ServerStream.
func (s accountedStream) RecvMsg(m any) error {
	defer s.account.received()
	return s.ServerStream.RecvMsg(m)
}

// SendMsg implements grpc.ServerStream.
func (s accountedStream) SendMsg(m any) error {
	if err := s.account.answers(s.Context(), m); err != nil {
		return err
	}
	return s.ServerStream.SendMsg(m)
}

type accountedConn struct {
	net.Conn
	account *account
}

func (c accountedConn) Read(b []byte) (int, error)  { return c.account.read(c.Conn, b) }
func (c accountedConn) Write(b []byte) (int, error) { return c.account.write(c.Conn, b) }
func (c accountedConn) RemoteAddr() net.Addr        { return accountedAddr{c.Conn.RemoteAddr(), c.account} }

func (c accountedConn) Close() error {
	c.account.close()
	return c.Conn.Close()
}

// exchange is the body of a request and the writer of its answer.
type exchange struct {
	http.ResponseWriter
	body    io.ReadCloser
	account *account
}

func (e exchange) Read(b []byte) (int, error)  { return e.account.read(e.body, b) }
func (e exchange) Close() error                { return e.body.Close() }
func (e exchange) Write(b []byte) (int, error) { return e.account.write(e.ResponseWriter, b) }
func (e exchange) Unwrap() http.ResponseWriter { return e.ResponseWriter }
func (e exchange) Flush()                      { _ = e.FlushError() } // the next write fails too
func (e exchange) FlushError() error           { return http.NewResponseController(e.ResponseWriter).Flush() }

// openExchange opens the account of a request.
func (m *memory) openExchange(w http.ResponseWriter, r *http.Request) (exchange, *http.Request) {
	control := http.NewResponseController(w)
	e := exchange{w, r.Body, m.open(callerOf(r.Context()).holder(), func() { _, _ = control.SetReadDeadline(time.Now()), control.SetWriteDeadline(time.Now()) })}
	r = r.WithContext(context.WithValue(r.Context(), accountKey{}, e.account))
	r.Body = e
	return e, r
}
