package dashboard

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
)

// A node that is fenced and comes back leaves a healthy cluster, and its events soon leave the
// overview. Somebody who was woken by it must still find it there.
const (
	incidentsLast = 24 * time.Hour
	maxIncidents  = 5
)

// incidentsOf lists the recent fencings, and the crashes that nobody saw, the newest first.
func incidentsOf(st *api.Status, events []history.Event) []eventRow {
	var out []eventRow
	for _, x := range st.FenceLog {
		what := x.Target + " was fenced"
		if x.ByBoot() {
			what = x.Target + " was lost, and has booted again"
		}
		if x.OK {
			out = append(out, eventRow{
				badge: badge{warning, "Fencing"}, At: x.Ended, What: what, Why: x.Reason,
				Link: link("moment", "time", x.Ended.UTC().Format(time.RFC3339Nano)),
			})
		}
	}
	for _, e := range events {
		if e.Turn == history.Rebooted {
			out = append(out, rowOf(e))
		}
	}
	out = slices.DeleteFunc(out, func(e eventRow) bool { return st.Time.Sub(e.At) > incidentsLast })
	slices.SortStableFunc(out, func(a, b eventRow) int { return b.At.Compare(a.At) })
	return out[:min(len(out), maxIncidents)]
}
