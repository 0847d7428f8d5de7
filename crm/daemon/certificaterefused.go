package daemon

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/membership/core"
)

var errKeysRefused = errors.New("the other members refuse this daemon's keys")

const (
	// keysPoll is how often a daemon with two key pairs asks the others.
	keysPoll = 100 * time.Millisecond
	// keysSilence is how long a member must be unheard for its refusal to count. One that applies
	// a change a little later than the others refuses the new keys until then.
	keysSilence = 300 * time.Millisecond
)

// untilKeysRefused returns a context that ends with errKeysRefused when the cluster refuses this
// daemon's keys. The caller must call stop.
func (d *Daemon) untilKeysRefused(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		began := time.Now()
		for ctx.Err() == nil {
			// Only a connection is refused, and one is made only for a message: the read is that message.
			round, end := context.WithTimeout(ctx, keysPoll)
			_ = d.member.Barrier(round)
			<-round.Done()
			end()
			if now := time.Now(); now.Sub(began) >= keysSilence && keysRefused(d.member.View(), d.net.Refused, now) {
				cancel(errKeysRefused)
			}
		}
	})
	return ctx, func() { cancel(nil); watching.Wait() }
}

// keysRefused reports whether the leader refuses this node's certificate, or a voter does while no
// voter is heard. A voter that was away refuses keys that the others accept.
func keysRefused(v core.View, by func(core.ID) bool, now time.Time) bool {
	refusal, heard := false, false
	for _, m := range v.Members {
		switch {
		case m.ID == v.Self || !m.Voter:
		case now.Sub(m.LastHeard) < keysSilence:
			heard = true
		case by(m.ID) && m.ID == v.Leader:
			return true
		case by(m.ID):
			refusal = true
		}
	}
	return refusal && !heard
}

// refused reports whether this node was removed from the cluster while it was away. It no
// longer receives the log, but members that have applied the removal refuse its certificate.
//
// So does a member that missed this node's join and has not caught up. Such members are never a
// majority, because a majority agreed to the join; if there is only one other voter, that voter
// agreed.
func refused(v core.View, by func(core.ID) bool) api.Alone {
	if v.Quorum {
		return ""
	}
	others, against := 0, 0
	for _, m := range v.Members {
		if m.Voter && m.ID != v.Self {
			others++
			if by(m.ID) {
				against++
			}
		}
	}
	switch {
	case against == 0:
		return ""
	case against == others, 2*against > v.Voters():
		return api.AloneRemoved
	}
	return api.AloneUnknown
}
