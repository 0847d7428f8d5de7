package zkserve

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// Limits of one node.
const (
	MaxConns   = 4096
	MaxWatches = 250_000
	maxHeld    = 128 << 20 // bytes of all requests and replies; beyond it the connection with the most is closed

	greetingTime = 10 * time.Second // for a handshake to arrive and be answered
	stallLimit   = 3 * time.Second  // without a majority's word, after which clients had better try another node
)

// Tick is how often [Server.Tick] is due.
const Tick = 250 * time.Millisecond

// Config says on which node a server runs.
type Config struct {
	Node     string
	Boot     uint64
	MaxConns int
	Settings func() *settings.Coordination
	// Note gets the sentence for which the protocol has no room.
	Note func(c *Conn, why string, details ...any)
	// Answered receives the latency of each request, unless it is nil.
	Answered func(took time.Duration, failed bool)
	// SetACL is called when a client has set the ACL of a znode or was not permitted to, unless it is nil.
	SetACL func(c *Conn, path string, permitted bool)
}

// Server is all connections of one node.
type Server struct {
	Config
	tree     *znode.Tree
	conns    map[int64]*Conn // by the number that each has drawn
	sessions map[int64]*Conn // those that have connected
	watches  watches
	held     int // see Conn.held
	stats    Stats

	connected share.Ledger // counts conns

	ready             []*Conn // have a write to send, in the order of their turns
	writes, keepalive *Parcel // under way
	keepalivesDue     bool
	lastKeepalives    time.Time
	noQuorum          time.Time // since when
	stalled           bool
}

// New has no connections. Its first step must bring the tree.
func New(c Config) *Server {
	return &Server{Config: c, tree: znode.New(), conns: map[int64]*Conn{}, sessions: map[int64]*Conn{}, watches: watches{byPath: map[string]map[*Conn]kinds{}}}
}

// Conns lists the connections, the oldest first.
func (s *Server) Conns() []*Conn {
	return slices.SortedFunc(maps.Values(s.conns), func(a, b *Conn) int { return cmp.Or(a.since.Compare(b.since), cmp.Compare(a.id, b.id)) })
}

// Tick closes what has waited too long, and has keepalives sent.
func (s *Server) Tick(now time.Time, quorum bool) {
	if quorum || s.noQuorum.IsZero() {
		s.noQuorum = now
	}
	s.stalled = now.Sub(s.noQuorum) >= stallLimit || s.keepalive != nil && now.Sub(s.keepalive.sent) >= stallLimit
	s.CloseRemovedUsers()
	s.keepalivesDue = s.keepalivesDue || now.Sub(s.lastKeepalives) >= keepaliveEvery
	for _, c := range s.conns {
		switch {
		case s.stalled:
			s.Close(c, noMajority)
		case c.phase == greeting && now.Sub(c.since) >= greetingTime:
			s.Close(c, "the client sent no handshake")
		case c.phase == ended && now.Sub(c.confirmed) >= greetingTime:
			s.Close(c, "")
		}
	}
}

// CloseRemovedUsers closes the connections whose SASL user is no longer configured.
func (s *Server) CloseRemovedUsers() {
	for _, c := range s.conns {
		if c.saslUser != "" && s.Settings().SASL().Users[c.saslUser] == "" {
			s.Close(c, "its SASL user was removed from the configuration")
		}
	}
}

const noMajority = "this node cannot reach a majority of the cluster"

// Applied takes what the log has done to the tree, on whichever node's behalf.
func (s *Server) Applied(now time.Time, steps []znode.Step) {
	for i := range steps {
		step := &steps[i]
		var own *Conn
		if s.tree = step.Tree; step.Op != nil {
			own = s.conns[step.Op.Conn]
		}
		s.closeOutdated(step, own)
		for _, e := range step.Events {
			s.fire(e)
		}
		switch {
		case own == nil || own.phase >= ended:
		case step.Op.Kind == znode.Write:
			s.written(now, own, step)
		default:
			s.confirm(now, own, step)
		}
	}
	s.evict()
}

// closeOutdated closes the connections that no longer speak for a session. They hear nothing of its end.
func (s *Server) closeOutdated(step *znode.Step, own *Conn) {
	if step.Jump {
		for _, c := range s.conns {
			s.Close(c, "this node caught up from a snapshot, so watches may have missed events")
		}
	}
	for _, id := range step.Ended {
		if c := s.sessions[id]; c != nil && c != own {
			s.Close(c, "its session has expired")
		}
	}
	if op := step.Op; op != nil && op.Kind == znode.Attach && step.Reply.Err == zkwire.OK && s.sessions[op.ID] != nil {
		s.Close(s.sessions[op.ID], "")
	}
}

// evict keeps the memory of all connections within its bound.
func (s *Server) evict() {
	for s.held > maxHeld {
		s.Close(slices.MaxFunc(s.Conns(), func(a, b *Conn) int { return cmp.Compare(a.held, b.held) }),
			"client requests and unread replies have reached the memory limit of 128 MiB, and this client uses the most")
	}
}

// Stats are a node's figures since its start.
type Stats struct {
	Serving                      bool
	Conns, Watches, Outstanding  int
	Watchers, WatchedPaths       int
	PendingSyncs                 int // connections that are waiting for a sync
	Received, Sent, Answered     int64
	Quickest, Slowest, TotalTime time.Duration // from a request to its reply

	ConnUsage, WatchUsage share.Usage // of the largest holders
}

// Stats are those of this moment.
func (s *Server) Stats() Stats {
	stats := s.stats
	stats.ConnUsage, stats.WatchUsage = s.connected.Largest(int64(s.MaxConns)), s.watches.weight.Largest(MaxWatches)
	stats.Serving, stats.Conns, stats.Watches = !s.stalled, len(s.conns), s.watches.count
	for _, c := range s.conns {
		stats.Outstanding += len(c.queue)
		if len(c.watches) > 0 {
			stats.Watchers++
		}
		if len(c.queue) > 0 && c.queue[0].Type == zkwire.Sync {
			stats.PendingSyncs++
		}
	}
	stats.WatchedPaths = len(s.watches.byPath)
	return stats
}

func (s *Stats) answered(took time.Duration) {
	if s.Answered++; s.Answered == 1 {
		s.Quickest = took
	}
	s.Quickest, s.Slowest, s.TotalTime = min(s.Quickest, took), max(s.Slowest, took), s.TotalTime+took
}
