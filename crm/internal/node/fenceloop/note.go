package fenceloop

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// note records on this node's disk that a target may be off without the log knowing it.
// That happens when the daemon ends between "off" and the receipt's entry, or gives an
// attempt up while the device is working. recovery.go switches such a target on.
//
// Invariant: writes and removals of one target's note reach the disk in the order in
// which they were decided.
type note struct {
	state.Fencing
	forNext bool      // it is kept only for the next daemon
	until   time.Time // until then, the "off" of a cancelled attempt may still take effect
}

// writeNote calls then when the write has ended. A failed write does not prevent the
// fencing, and the note still counts for as long as this daemon runs.
func (l *Loop) writeNote(f state.Fencing, then func()) {
	n := &note{Fencing: f}
	if old := l.notes[f.Target]; old != nil {
		n.until = old.until
	}
	l.notes[f.Target] = n
	l.lock(l.files, f.Target, func() {
		l.request(WriteNote{f}, func(d Done) {
			l.files.unlock(f.Target)
			if d.Err != nil {
				l.log(Error, "cannot write the fencing record: if this daemon exits now, switch the target on manually", "target", f.Target, "error", d.Err)
			}
			l.followNote(n, 1)
			then()
		})
	})
}

// removeNote removes n, which may be nil, unless a later attempt has replaced it.
func (l *Loop) removeNote(n *note) {
	if n == nil || !l.isCurrent(n) {
		return
	}
	delete(l.notes, n.Target)
	l.lock(l.files, n.Target, func() {
		l.request(RemoveNote{n.Target}, func(d Done) {
			l.files.unlock(n.Target)
			if d.Err != nil {
				l.log(Warn, "cannot remove the fencing record: the target will be switched on at the next daemon start", "target", n.Target, "error", d.Err)
			}
		})
	})
}

func (l *Loop) isCurrent(n *note) bool { return l.notes[n.Target] == n }
