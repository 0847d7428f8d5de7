package dashboard

import (
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/timeline"
	"github.com/holdfast-ha/holdfast/crm/internal/web/chart"
)

// How much of a failover its row opens into.
const (
	maxSteps   = 40
	maxOutages = 6
)

// failoverSteps are what the row of a failover opens into.
type failoverSteps struct {
	ID      string
	Outages []failoverStep
	Steps   []failoverStep
	More    int    // steps that are left out
	Length  string // of the axis
	Graphs  string // the link to the hour before it
}

// failoverStep is a bar on the failover's axis.
type failoverStep struct {
	Tone            tone
	Text, Why, Link string
	After           string // from the failover's beginning to the step's end
	Took            string
	X, Width        float64
}

// folded are rows for events, the newest first. Those of one failover become one row. With all, a failover has
// its row even if none of its events is given.
func folded(events []history.Event, failovers []timeline.Failover, all bool) (out []eventRow) {
	type identity struct {
		history.Cursor
		at int64 // events that are older than the files of the history have no place
	}
	of, wanted := map[identity]int{}, make([]bool, len(failovers))
	for i, f := range failovers {
		for _, e := range f.Events {
			of[identity{e.Cursor(), e.At.UnixNano()}] = i
		}
	}
	for _, e := range slices.Backward(events) {
		if i, is := of[identity{e.Cursor(), e.At.UnixNano()}]; is {
			wanted[i] = true
			if e.Kind != history.Change { // what a person did is not hidden
				continue
			}
		}
		out = append(out, rowOf(e))
	}
	for i, f := range failovers {
		if all || wanted[i] {
			row := failoverRow(f)
			at := slices.IndexFunc(out, func(other eventRow) bool { return !other.At.After(f.Events[0].At) })
			if at < 0 {
				at = len(out)
			}
			out = slices.Insert(out, at, row)
		}
	}
	return out
}

func failoverRow(f timeline.Failover) eventRow {
	axis := chart.Axis{From: f.Began(), To: f.Events[len(f.Events)-1].At}
	s := &failoverSteps{
		ID: f.Events[0].Cursor().String(), More: max(len(f.Events)-maxSteps, 0), Length: timeline.Seconds(axis.To.Sub(axis.From)),
		Graphs: link("graphs", "span", "hour", "time", axis.From.Add(10*time.Minute).UTC().Format(time.RFC3339)),
	}
	bar := func(t tone, text string, from, to time.Time) failoverStep {
		step := failoverStep{Tone: t, Text: text, After: timeline.Seconds(to.Sub(axis.From)), X: min(axis.At(from), 99.4)}
		if step.Width = float64(int(100*max(axis.At(to)-step.X, 0.6))) / 100; to.After(from) {
			step.Took = timeline.Seconds(to.Sub(from))
		}
		return step
	}
	for _, o := range f.Outages[:min(len(f.Outages), maxOutages)] {
		if o.Back.IsZero() {
			s.Outages = append(s.Outages, bar(bad, o.Service+" had not recovered by the end of this period", o.From, axis.To))
		} else {
			s.Outages = append(s.Outages, bar(bad, o.Service+" was down", o.From, o.Back))
		}
	}
	for _, e := range f.Events[:len(f.Events)-s.More] {
		row, from := rowOf(e), e.At
		if !e.LastHeard.IsZero() {
			from = e.LastHeard
		} else if !e.Ordered.IsZero() {
			from = e.At.Add(-time.Duration(e.TookMS) * time.Millisecond)
		}
		step := bar(row.Tone, row.What, from, e.At)
		step.Why, step.Link = row.Why, row.Link
		s.Steps = append(s.Steps, step)
	}
	row := eventRow{badge: badge{bad, "Failover"}, At: axis.From, What: f.Headline(), Link: rowOf(f.Events[0]).Link, Steps: s}
	if len(f.Outages) > 0 {
		row.Why = f.Cause()
	}
	switch {
	case len(f.Nodes) == 0:
		row.Word = "Recovery"
	case len(f.Outages) == 0:
		row.badge = badge{warning, "Fencing"}
	}
	return row
}

// latestEvents are the rows of a node's or a resource's page. A failover in which it had a part is told whole.
func (d *Dashboard) latestEvents(r *http.Request, st *api.Status, q api.HistoryQuery) ([]eventRow, error) {
	q.Since, q.Limit = time.Now().AddDate(0, 0, -7), 40
	events, err := d.client.History(r.Context(), q)
	rows := folded(events, d.failoversAround(r, st, events), false)
	return rows[:min(len(rows), 10)], err
}

// failoversAround finds the failovers to which a selection of events may belong.
func (d *Dashboard) failoversAround(r *http.Request, st *api.Status, some []history.Event) []timeline.Failover {
	if len(some) == 0 {
		return nil
	}
	all, _ := d.client.History(r.Context(), api.HistoryQuery{Since: some[0].At.Add(-time.Minute), Limit: eventsMarked}) // else they stay single rows
	return timeline.Failovers(all, st.Resources)
}

// A node that is fenced and comes back leaves a healthy cluster, and its events soon leave the
// overview. Somebody who was woken by it must still find it there.
const (
	incidentsLast = 24 * time.Hour
	maxIncidents  = 5
)

// incidentsOf lists the recent failovers and fencings, and the crashes that nobody saw, the newest first.
// The state remembers fencings for longer than the events that were read.
func incidentsOf(st *api.Status, events []history.Event, failovers []timeline.Failover) []eventRow {
	failovers = slices.DeleteFunc(slices.Clone(failovers), func(f timeline.Failover) bool { return len(f.Nodes) == 0 })
	out := folded(slices.DeleteFunc(slices.Clone(events), func(e history.Event) bool { return e.Turn != history.Rebooted }), failovers, true)
	for _, x := range st.FenceLog {
		what := x.Target + " was fenced"
		if x.ByBoot() {
			what = x.Target + " was lost, and has booted again"
		}
		told := func(f timeline.Failover) bool {
			return slices.Contains(f.Nodes, x.Target) && chart.Axis{From: f.Began(), To: f.Events[len(f.Events)-1].At.Add(time.Second)}.Has(x.Ended)
		}
		if x.OK && !slices.ContainsFunc(failovers, told) {
			out = append(out, eventRow{
				badge: badge{warning, "Fencing"}, At: x.Ended, What: what, Why: x.Reason,
				Link: link("moment", "time", x.Ended.UTC().Format(time.RFC3339Nano)),
			})
		}
	}
	out = slices.DeleteFunc(out, func(e eventRow) bool { return st.Time.Sub(e.At) > incidentsLast })
	slices.SortStableFunc(out, func(a, b eventRow) int { return b.At.Compare(a.At) })
	return out[:min(len(out), maxIncidents)]
}

// besides are the newest rows that are no incidents.
func besides(incidents, rows []eventRow, most int) []eventRow {
	rows = slices.DeleteFunc(rows, func(row eventRow) bool {
		return slices.ContainsFunc(incidents, func(x eventRow) bool { return x.Link == row.Link && x.What == row.What })
	})
	return rows[:min(len(rows), most)]
}
