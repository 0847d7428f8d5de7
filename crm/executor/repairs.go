package executor

import (
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/policy"
)

// At most mostMended repairs of a resource are reported per mendedWindow. Another program
// may undo them in a loop, and each report is a log entry on every member.
const (
	mostMended   = 5
	mendedWindow = time.Minute
)

// mended is a repair that an agent made by itself and that is not reported yet.
type mended struct {
	text string
	told []time.Time // times of the recent repairs
}

// Mended records a repair that the agent made by itself. It is reported once a monitor
// confirms that the resource is healthy.
func (c *MonitoredResource) Mended(text string, now time.Time) {
	m := &c.mended
	for len(m.told) > 0 && now.Sub(m.told[0]) >= mendedWindow {
		m.told = m.told[1:]
	}
	if len(m.told) < mostMended {
		m.text, m.told = text, append(m.told, now)
	}
}

// Remark takes an unchanged result of the monitor r, or of Question if r is nil. If the
// result confirms a recorded repair, it returns a record to report, with the repair as its
// reason.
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
