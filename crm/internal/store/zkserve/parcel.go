package zkserve

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// Parcel is operations that go into the log together.
type Parcel struct {
	Ops  znode.Ops
	sent time.Time
}

// Limits of a parcel of writes.
const (
	parcelOps   = 500
	parcelBytes = 256 << 10 // or a single larger request
	parcelShare = 10        // it takes at most so small a part of a second's rate
	// maxPassed is how many reads a connection's writes may leave behind. Each may have a reply as large as a znode, which cannot wait.
	maxPassed = 8
)

// Parcels are what is to be sent now. [Server.Settled] must follow each.
//
// Invariant: one parcel of writes is under way at a time, since the log may reorder what is sent again.
func (s *Server) Parcels(now time.Time) (parcels []*Parcel) {
	if s.keepalive == nil && s.keepalivesDue {
		if s.keepalive = s.keepalives(now); s.keepalive != nil {
			parcels = append(parcels, s.keepalive)
		}
	}
	if s.writes == nil && len(s.ready) > 0 {
		if s.writes = s.takeWrites(now); s.writes != nil {
			parcels = append(parcels, s.writes)
		}
	}
	return parcels
}

// Settled says that a parcel has been applied, or that this is not known.
//
// Invariant: no write follows one whose outcome is unknown, on the same connection.
func (s *Server) Settled(p *Parcel, applied bool) {
	if p == s.writes {
		s.writes = nil
	} else {
		s.keepalive = nil
	}
	for i := 0; i < len(p.Ops) && !applied; i++ {
		if c := s.conns[p.Ops[i].Conn]; c != nil {
			s.Close(c, "the cluster did not answer the client's request")
		}
	}
}

// DropClosed removes the operations of closed connections from a parcel that was certainly not applied, and reports whether any remain.
func (s *Server) DropClosed(p *Parcel) bool {
	p.Ops = slices.DeleteFunc(slices.Clone(p.Ops), func(op znode.Op) bool { return s.conns[op.Conn] == nil })
	return len(p.Ops) > 0
}

// offer gives a connection a turn, if it has a write to send.
func (s *Server) offer(c *Conn) {
	if !c.ready && (c.opens() || c.nextWrite() >= 0) {
		c.ready, s.ready = true, append(s.ready, c)
	}
}

func (c *Conn) opens() bool { return c.phase == connecting && !c.attaches && c.active }

// nextWrite is the place in the queue of the write that can be sent next, or -1.
func (c *Conn) nextWrite() int {
	if c.taken == 0 {
		c.passed = 0
	}
	ahead := c.queue[c.taken:min(len(c.queue), c.taken+1+maxPassed-c.passed)]
	if i := slices.IndexFunc(ahead, func(r request) bool { return r.Type.Writes() }); i >= 0 && c.phase == serving && !c.backlogged() {
		return c.taken + i
	}
	return -1
}

// takeWrites has the connections take turns, one write each.
func (s *Server) takeWrites(now time.Time) *Parcel {
	rate, p, bytes := s.Settings().Whole(), &Parcel{sent: now}, 0
	mostOps, mostBytes := parcelOps, parcelBytes
	if rate.WritesPerSecond > 0 {
		mostOps = min(mostOps, 1+int(rate.WritesPerSecond/parcelShare))
	}
	if rate.BytesPerSecond > 0 {
		mostBytes = min(mostBytes, int(rate.BytesPerSecond/parcelShare))
	}
	p.Ops = make(znode.Ops, 0, min(len(s.ready), mostOps))
	for len(s.ready) > 0 && len(p.Ops) < mostOps && bytes < mostBytes {
		c := s.ready[0]
		s.ready[0] = nil
		s.ready, c.ready = s.ready[1:], false
		if c.opens() {
			p.Ops = append(p.Ops, s.connect(now, c, znode.Open))
		} else if i := c.nextWrite(); i >= 0 {
			r := c.queue[i]
			c.passed, c.taken = c.passed+i-c.taken, i+1
			p.Ops = append(p.Ops, znode.Op{Kind: znode.Write, Session: znode.Session{ID: c.hello.Session, Conn: c.id}, Who: r.who, Frame: r.frame})
			bytes += p.Ops[len(p.Ops)-1].Size()
			s.offer(c)
		}
	}
	if len(p.Ops) == 0 {
		return nil
	}
	return p
}
