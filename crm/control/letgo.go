package control

import (
	"maps"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// letGoFor is how long a clean stop on another node counts as recent. The nodes' clocks may
// differ by a second or two.
const letGoFor = 10 * time.Second

// tellLetGo tells a built-in agent that another node has just stopped the resource. The vip
// agent, for example, can then shorten its duplicate address check.
func tellLetGo(s *state.State, a *policy.Action, now time.Time) {
	if a.Task != policy.TaskStart || a.Class != "holdfast" {
		return
	}
	for name, n := range s.Nodes {
		h := n.History[a.HistoryID]
		if name == a.Node || h == nil {
			continue
		}
		last, _ := h.LastRecord(a.HistoryID)
		if last.Operation == policy.TaskStop && last.RC == 0 && last.Status == policy.OpDone && now.Sub(time.Unix(last.LastChange, 0)).Abs() < letGoFor {
			a.Meta = maps.Clone(a.Meta)
			if a.Meta == nil {
				a.Meta = map[string]string{}
			}
			a.Meta[state.LetGo] = "true"
			return
		}
	}
}
