package link

import (
	"context"
	"sync"
	"time"
)

// rivalPeriod is how often a primary looks for another one at the other site.
const rivalPeriod = 5 * time.Second

// rivals remembers which servers at the other site accept writes. The servers themselves are asked, so the result does
// not depend on the other cluster's API or configuration.
type rivals struct {
	mu       sync.Mutex
	searches map[string]*search // by resource
}

type search struct {
	host    string
	running bool
	ended   time.Time
}

// rivalOf returns the host that the last search for a resource has found, and starts the next search if one is due.
// primary says whether this node's server accepts writes.
func (l *Link) rivalOf(resource string, primary bool) string {
	r := &l.rivals
	r.mu.Lock()
	defer r.mu.Unlock()
	peer := l.Node.State().Config.Cluster.Site
	if !primary || peer == nil {
		delete(r.searches, resource)
		return ""
	}
	s := r.searches[resource]
	if s == nil {
		s = &search{}
		r.searches[resource] = s
	}
	if !s.running && (s.host != "" || time.Since(s.ended) > rivalPeriod) {
		s.running = true
		go func() { // the agent limits its duration
			host := l.Postgres.PrimaryAmong(context.Background(), resource, peer.Nodes)
			r.mu.Lock()
			defer r.mu.Unlock()
			*s = search{host: host, ended: time.Now()}
		}()
	}
	return s.host
}
