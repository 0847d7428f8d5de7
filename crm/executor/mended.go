package executor

import (
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/policy"
)

// So many repairs of one resource are told within this time. Somebody may undo them in a loop,
// and each one that is told is an entry of every member's log.
const (
	mostMended   = 5
	mendedWindow = time.Minute
)

// mended is what an agent has put right by itself and nobody was told yet.
type mended struct {
	text string
	told []time.Time // the last ones
}

// Mended takes what an agent says that it has put right by itself. It is told when a look has
// confirmed that all is well.
func (c *MonitoredResource) Mended(text string, now time.Time) {
	m := &c.mended
	for len(m.told) > 0 && now.Sub(m.told[0]) >= mendedWindow {
		m.told = m.told[1:]
	}
	if len(m.told) < mostMended {
		m.text, m.told = text, append(m.told, now)
	}
}

// Remark takes a look that is no news by itself, of a recurring monitor or, if that is nil, the
// answer to Question. It is news all the same if it confirms a repair: a result as before, whose
// reason says what was put right.
func (c *MonitoredResource) Remark(r *Recurring, res agents.Result) (policy.OpRecord, bool) {
	expected := c.expected
	if r != nil {
		expected = int64(r.Op.Action.ExpectedRC)
	}
	rec, text := Record(res), c.mended.text
	if text == "" || rec.Status != policy.OpDone || rec.RC != expected {
		return rec, false
	}
	c.mended.text, rec.ExitReason = "", text
	if r != nil {
		return r.told(rec, ""), true
	}
	return c.told(rec, ""), true
}
