package replicated

import (
	"sync/atomic"
	"time"
)

// lagsLast is how long a measurement counts. A primary that hangs or was demoted takes no new one.
const lagsLast = 5 * time.Second

// Lag is how much of the primary's log a replica has yet to apply.
type Lag struct {
	Bytes uint64
	Time  time.Duration // by the database's own figure
}

// Lags holds a primary's last measurement of its replicas. It is for displays: it changes with every
// commit, so it stays out of the cluster's log, and no decision rests on it. The zero value is none.
type Lags struct{ last atomic.Pointer[measurement] }

type measurement struct {
	byNode map[string]Lag
	at     time.Time
}

// Note keeps a measurement. A database keeps its last figure of time when the writes have ended, so
// a replica that lacks no byte lags by no time.
func (l *Lags) Note(byNode map[string]Lag, now time.Time) {
	for node, lag := range byNode {
		if lag.Bytes == 0 {
			byNode[node] = Lag{}
		}
	}
	l.last.Store(&measurement{byNode, now})
}

// At returns the lags by node, or nil without a recent measurement. The caller does not change them.
func (l *Lags) At(now time.Time) map[string]Lag {
	if m := l.last.Load(); m != nil && now.Sub(m.at) < lagsLast {
		return m.byNode
	}
	return nil
}
