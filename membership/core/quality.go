package core

import (
	"fmt"
	"math/bits"
	"time"
)

// A link can be up and yet be of little use: it loses packets, takes long, or lets
// only small ones through. Such a link is degraded: others are preferred to it, and an
// administrator is told.
const (
	muchLoss   = 15                     // percent of the last 64 heartbeats, to be degraded: more than the large ones are
	littleLoss = 8                      // and to be well again
	longWay    = 100 * time.Millisecond // round trip; elections and commits wait for it several times
	largeBeat  = 1380                   // bytes: with all headers just below an Ethernet's MTU
	largeEvery = 10                     // every tenth heartbeat is that large
	largeLimit = 5 * time.Second        // without a large one, only small ones get through
)

// quality is what the last heartbeats on a link tell beside that they came.
type quality struct {
	seen     uint64    // a bit for each of the peer's last heartbeats, the newest lowest
	expected int       // how many of them count, at most 64
	large    time.Time // the last large one, or when the link was first heard
	why      string    // it is degraded; "" if not
	lossy    bool      // for its loss
}

// note takes the newest heartbeat. skipped is how many are missing before it.
func (q *quality) note(at time.Time, large bool, skipped uint64) {
	if q.expected == 0 {
		q.large, skipped = at, 0
	}
	q.expected = int(min(uint64(q.expected)+skipped+1, 64))
	q.seen = q.seen<<min(skipped+1, 64) | 1
	if large {
		q.large = at
	}
}

// loss is the share of the last heartbeats that did not come, in percent.
func (q *quality) loss() int {
	if q.expected < 64 {
		return 0
	}
	return (64 - bits.OnesCount64(q.seen)) * 100 / 64
}

// judge says why a link that is up is degraded, or "".
func (q *quality) judge(now time.Time, rtt time.Duration, pads bool) string {
	limit := muchLoss
	if q.lossy {
		limit = littleLoss
	}
	q.lossy = q.loss() >= limit
	switch {
	case pads && now.Sub(q.large) >= largeLimit:
		return fmt.Sprintf("packets of %d bytes do not get through: check the MTU along the network path", largeBeat)
	case q.lossy:
		return "packets are being lost"
	case rtt >= longWay:
		return fmt.Sprintf("a round trip takes more than %v", longWay)
	}
	return ""
}

// judgeQuality tells when a link becomes degraded, or is well again.
func (d *Detector) judgeQuality(now time.Time, p *peerState) {
	for i := range p.links {
		l := &p.links[i]
		if !l.up {
			l.quality = quality{}
			continue
		}
		was := l.quality.why
		l.quality.why = l.quality.judge(now, l.rtt, p.format >= PadFormat)
		if was != l.quality.why {
			d.emit(Event{Kind: LinkQuality, Peer: p.id, Link: i, Boot: p.boot, Incarnation: p.incarnation, Reason: l.quality.why})
		}
	}
}

// PadFormat is the first log format whose programs send large heartbeats.
const PadFormat = 4
