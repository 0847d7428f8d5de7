package dashboard

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/rollview"
)

// rollRow is a node's part of a roll, or without a node the whole.
type rollRow struct {
	badge
	Node, Text, Why string
}

func rollRows(r *apitypes.RollStatus) []rollRow {
	if r == nil {
		return nil
	}
	rows := []rollRow{{badge: badge{Word: string(r.State), Tone: busy}, Text: rollview.Headline(r), Why: r.Why}}
	if r.State == apitypes.RollStopped {
		rows[0].Tone = warning
	}
	tones := map[roll.Step]tone{roll.Done: good, roll.Queued: idle, roll.Skipped: idle, roll.Unneeded: idle}
	for _, n := range r.Nodes {
		row := rollRow{badge{Word: n.Step, Tone: cmp.Or(tones[roll.Step(n.Step)], busy)}, n.Node, rollview.Story(r, n), n.Failed}
		if n.Failed != "" {
			row.badge = badge{Word: "failed", Tone: bad}
		}
		rows = append(rows, row)
	}
	return rows
}
