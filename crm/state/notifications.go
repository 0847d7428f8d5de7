package state

import (
	"github.com/holdfast-ha/holdfast/policy"
)

// noteNotification records a failed notification, or that the same one has now succeeded.
//
// Invariant: as in Pacemaker, it affects no decision. It has no fail count, and the engine does not see it.
func (t *transition) noteNotification(n *Node, name, kind string, rec policy.OpRecord) {
	const unimplemented = 3 // the agent has no notify action
	switch old := n.History[name]; {
	case old == nil || t.c.Log < 10:
	case rec.Status == policy.OpDone && (rec.RC == 0 || rec.RC == unimplemented):
		n.resolveNotifications(name, kind)
	case failed(rec):
		n.History[name] = old.withNotification(kind, rec)
	}
}

// resolveNotifications marks an instance's failed notification of one kind as resolved, or all if kind is empty.
// The records stay, because the command that caused them may not have seen them yet.
func (n *Node) resolveNotifications(name, kind string) {
	for k, rec := range n.History[name].Notifications {
		if !rec.Ended && (kind == "" || kind == k) {
			rec.Ended = true
			n.History[name] = n.History[name].withNotification(k, rec)
		}
	}
}

func (h *ResourceHistory) withNotification(kind string, rec policy.OpRecord) *ResourceHistory {
	own := *h
	own.Notifications = clone(h.Notifications)
	own.Notifications[kind] = rec
	return &own
}

// FailedNotification returns the kind and result of a running instance's latest unresolved notification failure.
// The kind is empty if there is none.
func (h *ResourceHistory) FailedNotification() (kind string, latest policy.OpRecord) {
	for k, rec := range h.Notifications {
		if h.Last != nil && !rec.Ended && rec.CallID > latest.CallID { // an instance has one result per log entry
			kind, latest = k, rec
		}
	}
	return kind, latest
}
