package core

import (
	"cmp"
	"time"
)

// Voice sends heartbeats for a member that has started but is still reading its log.
// Reading can take seconds, and a silent member would be fenced. Like the Node that
// replaces it, it is a value machine.
//
// Invariant: its heartbeats say that this machine's daemon lives and is not ready, and
// nothing else. They name no term and no entry of a log, are no evidence about other
// members, and give the disk as one that hangs, so that nobody hands leadership to this
// member. It sends no messages, so it neither votes nor acknowledges anything.
//
// It falls silent after Config.DiskFailure, counted over all starts that did not get as far
// as reading the log: a member that never does is lost a failure timeout later.
type Voice struct {
	det    *Detector
	cfg    Config
	format uint64
	began  time.Time
	until  time.Time
}

// NewVoice returns a Voice that sends to the members of o.Seed, known from an earlier
// incarnation; o.Stored is not known yet. spoken is how long earlier starts sent heartbeats
// without finishing the log.
func NewVoice(now time.Time, o Options, spoken time.Duration) *Voice {
	v := &Voice{
		det: NewDetector(o.Config, o.Self.ID, o.Boot, o.Incarnation), cfg: o.Config, format: cmp.Or(o.Format, Format),
		began: now, until: now.Add(o.Config.DiskFailure - spoken),
	}
	var watched []Watched
	for _, m := range o.Seed.Members {
		links := min(len(m.Addresses), max(1, len(o.Self.Addresses)))
		watched = append(watched, Watched{ID: m.ID, Links: links, Voter: true, Unsure: true})
	}
	v.det.SetPeers(now, false, watched)
	return v
}

// Deadline returns the time at which the heartbeats stop. It may be called from any goroutine.
func (v *Voice) Deadline() time.Time { return v.until }

// Tick returns the heartbeats that are due.
func (v *Voice) Tick(now time.Time) []Beat {
	if !now.Before(v.until) {
		return nil
	}
	beats, _ := v.det.Tick(now, Own{Unread: true, DiskAge: v.cfg.DiskTransfer + now.Sub(v.began), Format: v.format})
	v.det.Probes() // it judges nobody
	return beats
}

// Receive records a heartbeat so that the next ones echo it. Without the echo, peers would
// conclude that this member can only send.
func (v *Voice) Receive(in Datagram) {
	if h, err := DecodeHeartbeat(in.Payload, nil); err == nil && (in.Boot == 0 || in.Boot == h.Boot) {
		v.det.Receive(in.At, in.From, in.Link, h)
	}
}

// Succeed continues the heartbeat sequence of the Voice of the same start, so that peers
// see one incarnation with growing sequence numbers. Call it before the first Step.
func (n *Node) Succeed(v *Voice) {
	n.spoke = v.began
	n.det.seq, n.det.sent, n.det.clock = v.det.seq, v.det.sent, v.det.clock
}
