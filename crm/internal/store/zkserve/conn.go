package zkserve

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// Limits of one connection.
const (
	maxQueued      = 1000    // requests, at which it is not read
	maxQueuedBytes = 4 << 20 // the same
	maxOutput      = 4 << 20 // unsent bytes, at which its requests wait
	maxEventBytes  = 16 << 20
)

// Peer is a client that has come.
type Peer struct {
	Address netip.AddrPort
	Local   bool     // it certainly runs on this machine
	Random  [32]byte // secret, and the only chance that a server has
	// Wake is called when there is output, when it can be read again, and when it is closed.
	Wake func(*Conn)
}

type phase int

const (
	greeting   phase = iota // no handshake has come
	connecting              // the handshake waits for the log
	serving
	ended // it has no session, and only its last replies are left to send
	closed
)

// Conn is one connection.
type Conn struct {
	Peer
	Received, Sent int // frames
	// SASL must be set before a SASL request is passed to [Server.Receive]. Otherwise the login fails.
	SASL SASLStep

	id    int64
	since time.Time
	phase phase
	who   znode.Who

	saslUser string
	activity Activity

	hello     zkwire.Handshake // the answer
	attaches  bool             // to a session that it had before
	active    bool             // since its last keepalive
	asked     time.Time        // when its latest connect or keepalive was sent
	confirmed time.Time        // the same for the latest one that the log has accepted

	queue    []request
	queued   int  // their bytes
	taken    int  // how many reach up to the last write that is under way
	passed   int  // reads among these
	ready    bool // it is in Server.ready
	last     bool // no further request is taken
	finished bool // it is closed once its output is written

	out                []byte
	eventBytes         int // in out
	expected, inFlight int // bytes of the frame that is being read, and of the output that is being written
	held               int // all these bytes, as the server has last counted them
	watches            map[string]bool
}

// Queued is the number of its requests that have no reply yet.
func (c *Conn) Queued() int { return len(c.queue) }

// Unsent is the bytes of output that have not been taken.
func (c *Conn) Unsent() int { return len(c.out) }

// Closed says that its socket is to be closed.
func (c *Conn) Closed() bool { return c.phase == closed }

// Full says that it must not be read now.
func (c *Conn) Full() bool { return len(c.queue) >= maxQueued || c.queued >= maxQueuedBytes }

func (c *Conn) holder() share.Holder { return share.At(c.Address.Addr()) }

func (c *Conn) backlogged() bool { return len(c.out)+c.inFlight >= maxOutput }

// positive makes an id that JavaScript still counts exactly.
func positive(b []byte) int64 { return int64(binary.BigEndian.Uint64(b)>>11) | 1 }

// Accept begins a connection. One too many is closed at once.
func (s *Server) Accept(now time.Time, p Peer) *Conn {
	c := &Conn{Peer: p, id: positive(p.Random[:]), since: now, who: znode.Who{{Scheme: znode.ByAddress, Name: p.Address.Addr().Unmap().WithZone("").String()}}}
	fits := s.connected.Of(c.holder(), int64(s.MaxConns)).Fits(1)
	s.connected.Add(c.holder(), 1)
	if s.conns[c.id] = c; !fits {
		s.Close(c, fmt.Sprintf("the client's address has used its share of this node's limit of %d connections", s.MaxConns))
	}
	return c
}

// Certify says which subject the certificate of a connection has, before its first frame.
func (c *Conn) Certify(subject string) {
	c.who = append(c.who, zkwire.ID{Scheme: znode.ByCertificate, Name: subject})
}

// Author names the client in the audit trail. Anybody can claim a digest user, so these names are omitted.
func (c *Conn) Author() string {
	who := "ZooKeeper client"
	for _, id := range c.who {
		if id.Scheme == znode.ByCertificate || id.Scheme == znode.BySASL {
			who += " " + id.Name
		}
	}
	return who + " at " + c.Address.Addr().Unmap().String()
}

// Close ends a connection and drops its queue. The session lives on. why is noted, unless it is empty.
func (s *Server) Close(c *Conn, why string) {
	if c.phase == closed {
		return
	}
	if why != "" {
		s.Note(c, why)
	}
	s.detach(c)
	delete(s.conns, c.id)
	s.connected.Add(c.holder(), -1)
	c.phase, c.out, c.expected, c.inFlight = closed, nil, 0, 0
	s.count(c)
	c.Wake(c)
}

// HangUp says that a client sends no more. What it has sent is still carried out and answered, such as the end of its session.
func (s *Server) HangUp(c *Conn) {
	if c.last = true; c.phase < serving || len(c.queue) == 0 && len(c.out)+c.inFlight == 0 {
		s.Close(c, "")
	}
	c.finished = len(c.queue) == 0
}

// detach parts a connection from its session, its requests and its watches.
func (s *Server) detach(c *Conn) {
	if c.phase == serving {
		delete(s.sessions, c.hello.Session)
	}
	for path := range c.watches {
		s.watches.remove(c, path, anyWatch)
	}
	c.queue, c.queued, c.taken, c.last = nil, 0, 0, true
}

// count brings the sum of all connections' bytes up to date.
func (s *Server) count(c *Conn) {
	held := c.queued + c.expected + len(c.out) + c.inFlight
	s.held, c.held = s.held+held-c.held, held
}

// FrameLimit is the maximum size of a request. The default is ZooKeeper's, because Java clients cannot read larger znodes by default.
func (c *Config) FrameLimit() int {
	if in := c.Settings(); in.MaxRequestSize != 0 {
		return in.RequestLimit()
	}
	return zkwire.MaxFrame
}

// Expect is told the length of the next frame, before that is read.
func (s *Server) Expect(c *Conn, length uint32) {
	switch {
	case c.phase == closed:
	case length > zkwire.MaxFrame && c.phase == greeting:
		s.Close(c, "the client does not speak ZooKeeper's protocol, or uses TLS on a plaintext port")
	case int64(length) > int64(s.FrameLimit()):
		s.Close(c, fmt.Sprintf("the client sent a request larger than the limit of %d bytes: raise max-request-size", s.FrameLimit()))
	default:
		c.expected = int(length)
		s.count(c)
		s.evict()
	}
}

func (s *Server) send(c *Conn, m zkwire.Message) {
	c.out = zkwire.AppendFrame(slices.Grow(c.out, 512), m) // most replies then take one allocation
	c.Sent, s.stats.Sent = c.Sent+1, s.stats.Sent+1
	s.count(c)
	c.Wake(c)
}

// Output takes what may be written to a connection now. [Server.Flushed] must follow any bytes, and until then there are no more.
func (s *Server) Output(now time.Time, c *Conn) (out []byte) {
	if len(c.out) == 0 || c.inFlight > 0 || !s.mayWrite(now, c) {
		return nil
	}
	out, c.out, c.inFlight, c.eventBytes = c.out, nil, len(c.out), 0
	return out
}

// Flushed says that the last output has been written.
func (s *Server) Flushed(now time.Time, c *Conn) {
	c.inFlight = 0
	if s.count(c); c.finished && len(c.out) == 0 {
		s.Close(c, "")
	}
	s.advance(now, c)
	s.evict()
}
