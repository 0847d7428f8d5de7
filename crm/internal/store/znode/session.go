package znode

import (
	"bytes"
	"iter"
	"net/netip"

	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
)

// MaxSessions is the most sessions of a tree.
const MaxSessions = 10_000

// Session outlives connections. Its ephemeral znodes go when it ends.
type Session struct {
	ID      int64  // positive
	Conn    int64  // a random number that its present connection has drawn
	Timeout int32  // milliseconds
	Secret  []byte // the hash of its password
	From    string // the client's address, for people

	Node  string // at which it has last connected
	Boot  uint64
	Local bool // its client runs on that node, and so ends with that boot

	// The tree sets these.
	Since int64 // Unix milliseconds
	Stamp int64 // differs after each keepalive
}

// Code implements [zkwire.Message].
func (s *Session) Code(c *zkwire.Coder) {
	zkwire.Long(c, &s.ID)
	zkwire.Long(c, &s.Conn)
	zkwire.Int(c, &s.Timeout)
	zkwire.Buffer(c, &s.Secret)
	zkwire.String(c, &s.From)
	zkwire.String(c, &s.Node)
	zkwire.Long(c, &s.Boot)
	zkwire.Bool(c, &s.Local)
	zkwire.Long(c, &s.Since)
	zkwire.Long(c, &s.Stamp)
}

// Session returns a session, or nil.
func (t *Tree) Session(id int64) *Session { return t.sessions.Get(&Session{ID: id}) }

// Sessions yields all of them, by id.
func (t *Tree) Sessions() iter.Seq[*Session] { return t.sessions.All() }

// SessionCount is their number.
func (t *Tree) SessionCount() int { return t.sessions.Len() }

// connected says why a connection does not speak for a session.
//
// Invariant: no write or keepalive of an older connection follows an attach.
func (t *Tree) connected(s Session) zkwire.Code {
	switch now := t.Session(s.ID); {
	case now == nil:
		return zkwire.SessionExpired
	case now.Conn != s.Conn:
		return zkwire.SessionMoved
	}
	return zkwire.OK
}

func (s *Session) holder() share.Holder {
	from, _ := netip.ParseAddrPort(s.From) // clients with unknown addresses count as one holder
	return share.At(from.Addr())
}

// SessionHolders counts the sessions by client address.
func (t *Tree) SessionHolders() *share.Ledger {
	var all share.Ledger
	for s := range t.Sessions() {
		all.Add(s.holder(), 1)
	}
	return &all
}

// hasRoomFor counts by holder only if the session would be refused to a holder of all sessions.
func (c *change) hasRoomFor(s *Session) bool {
	n := int64(c.Tree.SessionCount())
	if !c.env.Shares {
		return n < MaxSessions
	}
	worst := share.Usage{Holder: s.holder(), Held: n, Total: n, Limit: MaxSessions}
	return worst.Fits(1) || c.Tree.SessionHolders().Of(worst.Holder, MaxSessions).Fits(1)
}

func (c *change) open(s Session) zkwire.Code {
	if c.env.Closed || s.ID <= 0 || c.Tree.Session(s.ID) != nil || !c.hasRoomFor(&s) {
		return zkwire.SystemError
	}
	s.Since = c.env.At
	c.connect(s)
	return zkwire.OK
}

// attach never begins a session, also not for a wrong password.
func (c *change) attach(s Session) zkwire.Code {
	known := c.Tree.Session(s.ID)
	if known == nil || !bytes.Equal(known.Secret, s.Secret) {
		return zkwire.SessionExpired
	}
	s.Since = known.Since
	c.connect(s)
	return zkwire.OK
}

// connect ties no session to a boot that counts as over already. A new machine may have taken an old one's name.
func (c *change) connect(s Session) {
	s.Local = s.Local && !c.env.Dead(s.Node, s.Boot)
	c.stamp(s)
}

func (c *change) stamp(s Session) {
	c.Tree.stamps++
	s.Stamp = c.Tree.stamps
	c.Tree.sessions.Set(&s)
}

// expire ends a session whose client has been silent.
//
// Invariant: an expiry is void once a later keepalive is in the log.
func (c *change) expire(timed Session) zkwire.Code {
	s := c.Tree.Session(timed.ID)
	if s == nil || s.Stamp != timed.Stamp {
		return zkwire.SessionExpired
	}
	c.end(s.ID)
	return zkwire.OK
}

func (c *change) end(session int64) {
	c.unlinkAll(c.Tree.Ephemerals(session))
	c.Tree.sessions.Delete(&Session{ID: session})
	c.Ended = append(c.Ended, session)
}

// EndLocal ends the sessions whose clients ran on a boot that is certainly over.
func (t *Tree) EndLocal(dead func(node string, boot uint64) bool) Step {
	c := t.begin(Env{})
	for s := range t.Sessions() {
		if s.Local && dead(s.Node, s.Boot) {
			c.end(s.ID)
		}
	}
	return c.Step
}

// Leap follows a recovery from a minority. Clients may have seen what is lost, so all sessions end.
func (t *Tree) Leap(zxid int64) Step {
	c := t.begin(Env{})
	c.Tree.Zxid = zxid
	for s := range t.Sessions() {
		c.end(s.ID)
	}
	return c.Step
}
