package zkserve

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// request waits in a connection's queue. It is decoded when its turn comes.
type request struct {
	zkwire.Header
	frame []byte
	at    time.Time
	who   znode.Who   // as the connection was known when it came
	err   zkwire.Code // of authentication, which is checked on arrival
	token []byte      // the reply to a SASL request
}

// requestCost is the memory of a request beside its frame.
const requestCost = 120

// readsAtOnce bounds the time of one call. The next reads are answered when these replies are written.
const readsAtOnce = 64

// Receive takes a frame without its length, and keeps it.
func (s *Server) Receive(now time.Time, c *Conn, frame []byte) {
	c.expected, c.Received, s.stats.Received = 0, c.Received+1, s.stats.Received+1
	r := request{frame: frame, at: now}
	switch {
	case c.last:
	case c.phase == greeting:
		s.greet(c, frame)
	case zkwire.Decode(frame, &r.Header) != nil:
		s.Close(c, "the client sent a request without a header")
	default:
		s.authenticate(c, &r)
		r.who, c.last = c.who, r.Type == zkwire.Close || r.err != zkwire.OK || !r.Type.Writes() && !served[r.Type]
		c.queue, c.queued = append(c.queue, r), c.queued+requestCost+len(frame)
		c.active = c.active || c.phase == serving
		s.advance(now, c)
	}
	s.count(c)
	s.evict()
}

// advance answers the reads at the head of a queue. Those before a write that is under way can not wait.
func (s *Server) advance(now time.Time, c *Conn) {
	for n := 0; c.phase == serving && len(c.queue) > 0 && !c.queue[0].Type.Writes(); n++ {
		if c.taken == 0 && (c.backlogged() || n == readsAtOnce) {
			break
		}
		reply := s.read(c, c.queue[0])
		if c.phase == serving {
			s.answer(now, c, &reply)
		}
	}
	s.offer(c)
}

// answer replies to the head of a queue. A client whose requests are getting through counts as alive.
func (s *Server) answer(now time.Time, c *Conn, reply *zkwire.Reply) {
	r := c.queue[0]
	c.queue[0] = request{}
	c.queue, c.queued, c.taken, c.active = c.queue[1:], c.queued-requestCost-len(r.frame), max(0, c.taken-1), true
	s.stats.answered(now.Sub(r.at))
	c.activity.record(now, &r, s.tree.Zxid)
	if s.Answered != nil {
		s.Answered(now.Sub(r.at), reply.Err != zkwire.OK)
	}
	// A login precedes setWatches, in which the client names the last zxid that it has seen on its old connection.
	if reply.Xid, reply.Zxid = r.Xid, s.tree.Zxid; r.Type == zkwire.Auth || r.Type == zkwire.SASL {
		reply.Zxid = 0
	}
	s.send(c, reply)
	c.finished = c.last && len(c.queue) == 0
}

// written answers a write, right after its events and before anything else is applied.
func (s *Server) written(now time.Time, c *Conn, step *znode.Step) {
	reply := step.Reply
	if c.taken == 0 || reply.Err == zkwire.SessionExpired || reply.Err == zkwire.SessionMoved {
		s.Close(c, "")
		return
	}
	if reply.Err == zkwire.SystemError || slices.ContainsFunc(reply.Steps, func(r zkwire.Reply) bool { return r.Err == zkwire.SystemError }) {
		s.Note(c, "a write is refused, because the store is full: delete znodes or keys, or raise its quota")
	}
	if c.queue[0].Type == zkwire.SetACL && (reply.Err == zkwire.OK || reply.Err == zkwire.NoAuth) && s.SetACL != nil {
		var r zkwire.Request
		_ = zkwire.Decode(c.queue[0].frame, &r) // the tree has read the same frame
		s.SetACL(c, r.Path, reply.Err == zkwire.OK)
	}
	if s.answer(now, c, &reply); len(step.Ended) > 0 {
		s.end(now, c)
	}
	s.advance(now, c)
}
