package zkserve

import (
	"net/netip"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
)

// Activity describes the answered requests of one connection.
type Activity struct {
	Stats       // only the latencies and their count
	LastType    zkwire.Type
	LastXid     int32
	LastZxid    int64
	LastReply   time.Time
	LastLatency time.Duration
}

func (a *Activity) record(now time.Time, r *request, zxid int64) {
	a.LastType, a.LastZxid, a.LastReply, a.LastLatency = r.Type, zxid, now, now.Sub(r.at)
	if a.answered(a.LastLatency); r.Xid >= 0 {
		a.LastXid = r.Xid
	}
}

// ConnInfo is a copy of a connection's state, for monitoring.
type ConnInfo struct {
	Address                netip.AddrPort
	Established            time.Time
	Session                int64 // 0 without a session
	Timeout                int32
	Queued, Received, Sent int
	Activity               Activity
}

// Info describes the connection.
func (c *Conn) Info() ConnInfo {
	info := ConnInfo{Address: c.Address, Established: c.since, Queued: c.Queued(), Received: c.Received, Sent: c.Sent, Activity: c.activity}
	if c.phase == serving {
		info.Session, info.Timeout = c.hello.Session, c.hello.Timeout
	}
	return info
}

// ResetStats clears the node's packet counters and latencies.
func (s *Server) ResetStats() { s.stats = Stats{} }

// ResetConnStats clears the packet counters and latencies of each connection.
func (s *Server) ResetConnStats() {
	for _, c := range s.conns {
		c.Received, c.Sent, c.activity = 0, 0, Activity{}
	}
}

// WatchInfo is a path that a session watches.
type WatchInfo struct {
	Session int64
	Path    string
}

// Watches returns up to limit watches, in no particular order.
func (s *Server) Watches(limit int) (list []WatchInfo, complete bool) {
	for session, c := range s.sessions {
		for path := range c.watches {
			if len(list) == limit {
				return list, false
			}
			list = append(list, WatchInfo{session, path})
		}
	}
	return list, true
}
