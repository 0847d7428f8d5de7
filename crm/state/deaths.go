package state

import "github.com/holdfast-ha/holdfast/policy"

// One crash may be reported several times: by a monitor, by a check, and by the watch that begins after a demotion.
// From log format 9 on only the first report counts, so that a crash takes one step towards migration-threshold.

// KnownDead reports whether the resource was found not running, and has not been stopped or started since.
func (h *ResourceHistory) KnownDead() bool {
	if h == nil {
		return false
	}
	for id, r := range h.Records {
		if (r.IntervalMS > 0 || r.Operation == Noticed) && r.RC == 7 && failed(r) && !r.Ended && !IsLastFailure(id) {
			return true
		}
	}
	return h.Dead
}

func (t *transition) knownDead(n *Node, name string) bool {
	return t.c.Log >= 9 && n.History[name].KnownDead()
}

// writeFinding stores what a monitor or a watch reports.
func (t *transition) writeFinding(n *Node, name string, rec policy.OpRecord) {
	switch h := n.History[name]; {
	case h.Dead && rec.RC == 7:
		t.store(n, name, h.Class, h.Provider, h.Type, rec) // the first report stays the last failure
	case t.knownDead(n, name):
		t.writeUncounted(n, name, h.Class, h.Provider, h.Type, rec)
	default:
		t.write(n, name, h.Class, h.Provider, h.Type, rec)
	}
}
