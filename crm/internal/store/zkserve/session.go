package zkserve

import (
	"crypto/sha256"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

const (
	keepaliveEvery = 500 * time.Millisecond
	// writeSlack lets a client's next ping be confirmed in time. It is below the grace of package lane.
	writeSlack = time.Second
)

// greet takes a handshake. Every connect is a write, so the node that answers has all that the client ever saw.
func (s *Server) greet(c *Conn, frame []byte) {
	h := &c.hello
	switch {
	case zkwire.Decode(frame, h) != nil:
		s.Close(c, "the client does not speak ZooKeeper's protocol")
		return
	case s.stalled:
		s.Close(c, noMajority)
		return
	}
	h.Answer, h.Protocol, h.ReadOnly = true, 0, false
	h.Timeout = min(max(h.Timeout, settings.MinSessionTimeout), s.Settings().MaxSessionTimeout())
	if c.phase, c.attaches, c.active = connecting, h.Session != 0, true; c.attaches {
		s.keepalivesDue = true
		return
	}
	h.Session, h.Password = positive(c.Random[8:]), c.Random[16:]
	s.offer(c)
}

// connect is the operation for a connection's handshake.
func (s *Server) connect(now time.Time, c *Conn, kind znode.Kind) znode.Op {
	secret := sha256.Sum256(c.hello.Password)
	c.active, c.asked = false, now
	return znode.Op{Kind: kind, Session: znode.Session{
		ID: c.hello.Session, Conn: c.id, Timeout: c.hello.Timeout, Secret: secret[:], From: c.Address.String(), Node: s.Node, Boot: s.Boot, Local: c.Local,
	}}
}

// keepalives has the attaches, and a keepalive for each session that has been used. No rate holds them up.
func (s *Server) keepalives(now time.Time) *Parcel {
	p := &Parcel{sent: now}
	for _, c := range s.Conns() {
		switch {
		case !c.active:
		case c.phase == connecting && c.attaches:
			p.Ops = append(p.Ops, s.connect(now, c, znode.Attach))
		case c.phase == serving:
			c.active, c.asked = false, now
			p.Ops = append(p.Ops, znode.Op{Kind: znode.Renew, Session: znode.Session{ID: c.hello.Session, Conn: c.id}})
		}
	}
	if s.keepalivesDue = false; len(p.Ops) == 0 {
		return nil
	}
	s.lastKeepalives = now
	return p
}

// confirm takes the log's word on a connect or keepalive.
func (s *Server) confirm(now time.Time, c *Conn, step *znode.Step) {
	c.confirmed = c.asked
	switch err := step.Reply.Err; {
	case err == zkwire.OK && c.phase == connecting:
		c.phase, s.sessions[c.hello.Session] = serving, c
		s.send(c, &c.hello)
		s.advance(now, c)
	case err == zkwire.OK:
		c.Wake(c)
	case step.Op.Kind == znode.Attach:
		c.hello.Timeout, c.hello.Session, c.hello.Password = 0, 0, make([]byte, 16)
		s.send(c, &c.hello)
		s.end(now, c)
	case step.Op.Kind == znode.Open:
		s.Close(c, "cannot create a session: an import is in progress, or the client's address has used its share of the 10,000 sessions")
	default:
		s.Close(c, "")
	}
}

// end closes a connection without a session once its last reply is out.
func (s *Server) end(now time.Time, c *Conn) {
	s.detach(c)
	c.phase, c.finished, c.confirmed = ended, true, now
	s.count(c)
}

// mayWrite says whether a client may hear from this node. If not, it has a keepalive sent.
//
// Invariant: a client hears nothing later than a third of its timeout and writeSlack after a
// confirmed keepalive was sent. It gives up after two thirds in silence, so before its session can expire.
func (s *Server) mayWrite(now time.Time, c *Conn) bool {
	if c.phase == ended || now.Sub(c.confirmed) < time.Duration(c.hello.Timeout)*time.Millisecond/3+writeSlack {
		return true
	}
	s.keepalivesDue = s.keepalivesDue || c.active
	return false
}
