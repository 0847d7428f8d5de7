package wire

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// Mux lets the Nets of several clusters share their addresses, so that a witness
// of a hundred clusters needs one port. A datagram names its cluster by the tag in
// its header, a connection by the server name that its caller asks for. Neither
// proves anything: that is left to the Net that gets them.
type Mux struct {
	complaints complaints
	gate       gate

	mu      sync.Mutex
	sockets map[string]*sharedSocket // by local address
}

// NewMux returns a Mux without addresses: each Net brings its own. A nil logger
// means silence.
func NewMux(log hclog.Logger) *Mux {
	if log == nil {
		log = hclog.NewNullLogger()
	}
	return &Mux{complaints: complaints{log: log}, sockets: map[string]*sharedSocket{}}
}

// sharedSocket is one address and the clusters that are reached by it.
type sharedSocket struct {
	*linkSocket
	ctx  context.Context // ends when nobody uses the address any more
	end  context.CancelFunc
	work sync.WaitGroup

	mu      sync.RWMutex // held for reading while a datagram is delivered
	tenants map[[clusterSize]byte]*tenant
}

// tenant is a Net's link on a shared address.
type tenant struct {
	n       *Net
	started bool
}

// take binds an address for one more Net, or shares it.
func (x *Mux) take(n *Net, address string) (*linkSocket, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	s := x.sockets[address]
	if s == nil {
		l, err := bindLink(address)
		if err != nil {
			return nil, err
		}
		s = &sharedSocket{linkSocket: l, tenants: map[[clusterSize]byte]*tenant{}}
		s.ctx, s.end = context.WithCancel(context.Background())
		x.sockets[l.local.String()] = s
		s.work.Go(func() { x.accept(s) })
		s.work.Go(func() { s.readDatagrams() })
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if other := s.tenants[n.cluster]; other != nil {
		return nil, fmt.Errorf("cluster %s already uses that address, and its packets would be indistinguishable from those of cluster %s: use another port",
			other.n.config.Identity.ClusterID(), n.config.Identity.ClusterID())
	}
	s.tenants[n.cluster] = &tenant{n: n}
	return s.linkSocket, nil
}

// start begins to deliver to n.
func (x *Mux) start(n *Net) {
	for _, s := range x.of(n) {
		s.mu.Lock()
		s.tenants[n.cluster].started = true
		s.mu.Unlock()
	}
}

// of lists the sockets that n uses.
func (x *Mux) of(n *Net) []*sharedSocket {
	x.mu.Lock()
	defer x.mu.Unlock()
	var out []*sharedSocket
	for _, s := range x.sockets {
		s.mu.RLock()
		if t := s.tenants[n.cluster]; t != nil && t.n == n {
			out = append(out, s)
		}
		s.mu.RUnlock()
	}
	return out
}

// leave ends the delivery to n at one address, and closes it if nobody else uses it.
func (x *Mux) leave(n *Net, l *linkSocket) (err error) {
	x.mu.Lock()
	s := x.sockets[l.local.String()]
	s.mu.Lock()
	delete(s.tenants, n.cluster)
	last := len(s.tenants) == 0
	s.mu.Unlock()
	if last {
		delete(x.sockets, s.local.String())
		s.end()
		err = s.close()
	}
	x.mu.Unlock()
	if last {
		s.work.Wait()
	}
	return err
}

// readDatagrams is the receiving loop of one address.
func (s *sharedSocket) readDatagrams() {
	buf := make([]byte, maxSealed+1)
	for {
		size, source, err := s.udp.ReadFromUDPAddrPort(buf)
		at := time.Now()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			_ = sleep.For(s.ctx, time.Millisecond) // an ICMP answer to something sent, or the kernel is out of memory
			continue
		}
		if size < headerSize {
			continue
		}
		s.mu.RLock()
		if t := s.tenants[[clusterSize]byte(buf[offCluster:])]; t != nil && t.started {
			t.n.receiveAt(s.linkSocket, source, buf[:size], at)
		}
		s.mu.RUnlock()
	}
}

func (x *Mux) accept(s *sharedSocket) {
	for {
		conn, err := s.tcp.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			x.complaints.about(s.local.Addr(), "accept", "cannot accept connections", "address", s.local, "why", err)
			_ = sleep.For(s.ctx, 100*time.Millisecond) // out of file descriptors, most likely
			continue
		}
		source := sourceOf(conn)
		if !x.gate.enter(source) {
			conn.Close()
			x.complaints.about(source, "crowd", "refused a connection: too many concurrent handshakes", "source", source)
			continue
		}
		s.work.Go(func() {
			defer x.gate.leave(source)
			if err := s.route(conn); err != nil {
				conn.Close()
				x.complaints.about(source, "route "+err.Error(), "refused a connection", "source", conn.RemoteAddr().String(), "why", err)
			}
		})
	}
}

// route hands a connection to the Net of the cluster that its caller wants.
func (s *sharedSocket) route(conn net.Conn) error {
	conn.SetDeadline(time.Now().Add(greetingTimeout))
	wanted, whole, err := overhear(s.ctx, conn)
	if err != nil {
		return err
	}
	conn.SetDeadline(time.Time{})
	cluster := identity.ClusterOfServerName(wanted)
	s.mu.RLock()
	var found tenant
	for _, t := range s.tenants {
		if t.started && t.n.config.Identity.ClusterID() == cluster {
			found = *t
		}
	}
	s.mu.RUnlock()
	if found.n == nil {
		return fmt.Errorf("the connecting node asks for cluster %q, which is not served here", cluster)
	}
	found.n.welcome(found.n.sockets.Load().linkOf(s.linkSocket, noLink), whole)
	return nil
}

var errOverheard = errors.New("overheard")

// overhear reads the server name that a TLS caller asks for. whole begins with
// what was read.
func overhear(ctx context.Context, conn net.Conn) (serverName string, whole net.Conn, err error) {
	heard := false
	ear := &recordingConn{Conn: conn}
	err = tls.Server(ear, &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		serverName, heard = hello.ServerName, true
		return nil, errOverheard
	}}).HandshakeContext(ctx)
	if !heard {
		return "", nil, err
	}
	return serverName, &replay{Conn: conn, from: io.MultiReader(&ear.read, conn)}, nil
}

// recordingConn keeps what it reads, and says nothing.
type recordingConn struct {
	net.Conn
	read bytes.Buffer
}

// Read reads from the connection.
func (e *recordingConn) Read(b []byte) (int, error) {
	n, err := e.Conn.Read(b)
	e.read.Write(b[:n])
	return n, err
}

// Write swallows the alert with which the overheard handshake ends.
func (e *recordingConn) Write(b []byte) (int, error) { return len(b), nil }

// replay is a connection of which some was read before.
type replay struct {
	net.Conn
	from io.Reader
}

// Read gives what was read before first.
func (r *replay) Read(b []byte) (int, error) { return r.from.Read(b) }
