package membership

import (
	"context"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// Prospect describes the state that a recovery here would continue from, and what may be lost.
func (m *Member) Prospect(ctx context.Context) (core.Prospect, error) {
	var p core.Prospect
	err := m.inspect(ctx, func(n *core.Node) { p = n.Prospect() })
	return p, err
}

// Recover makes this member a majority by itself, when an operator confirms that all
// members named in off have lost their power. What only they know is lost. data is put into
// the log first of all, and the answer comes once it is applied.
func (m *Member) Recover(ctx context.Context, off []string, data []byte) (Outcome, error) {
	out, _, err := m.call(ctx, func(key uint64) core.Input { return core.Recover{Key: key, Off: off, Data: data} })
	return out, err
}
