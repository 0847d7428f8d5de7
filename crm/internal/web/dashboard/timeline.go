package dashboard

import (
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/web/chart"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

const (
	eventsPerPage = 200
	bars          = 72 // of the chart
	barHeight     = 40
)

// eventRow is a line of the timeline.
type eventRow struct {
	badge
	At    time.Time
	What  string
	Why   string
	By    string // a person
	Link  string
	Steps *failoverSteps // of a failover
}

// eventRows are the newest first.
func eventRows(events []history.Event) []eventRow {
	out := make([]eventRow, 0, len(events))
	for _, e := range slices.Backward(events) {
		out = append(out, rowOf(e))
	}
	return out
}

func rowOf(e history.Event) eventRow {
	row := eventRow{badge: eventBadge(e), At: e.At, What: e.What, Why: e.Why, Link: link("moment", "event", e.Cursor().String())}
	if e.Index == 0 { // it is older than the files of the history
		row.Link = link("moment", "time", e.At.UTC().Format(time.RFC3339Nano))
	}
	if e.Kind == history.Change {
		row.By = e.By
	}
	return row
}

// failed includes a crash that nobody saw, as when all nodes lose power.
func failed(e history.Event) bool { return e.Failed || e.Turn == history.Rebooted }

func eventBadge(e history.Event) badge {
	switch {
	case e.Kind == history.Fencing && e.Failed:
		return badge{bad, "Fencing"}
	case e.Kind == history.Fencing:
		return badge{warning, "Fencing"}
	case failed(e):
		return badge{bad, "Failure"}
	case e.Kind == history.Change:
		return badge{busy, "Change"}
	case e.Kind == history.Quorum:
		return badge{warning, "Quorum"}
	case e.Kind == history.Node:
		return badge{idle, "Node"}
	case e.Task == policy.TaskStart || e.Task == policy.TaskPromote:
		return badge{good, "Start"}
	case e.Task == policy.TaskStop || e.Task == policy.TaskDemote:
		return badge{idle, "Stop"}
	}
	return badge{idle, "Event"}
}

// filters narrow the timeline down.
var filters = []struct {
	Name, Label string
	keeps       func(history.Event) bool
}{
	{"", "Everything", func(history.Event) bool { return true }},
	{"failures", "Failures", failed},
	{"fencing", "Nodes and fencing", func(e history.Event) bool { return e.Kind != history.Resource && e.Kind != history.Change }},
	{"moves", "Starts and stops", func(e history.Event) bool { return e.Kind == history.Resource && !e.Failed }},
	{"changes", "Changes", func(e history.Event) bool { return e.Kind == history.Change }},
}

// bar is a stretch of time in the chart.
type bar struct {
	X, Y, Height int
	Tone         tone
	Title        string
	Link         string
}

type timelineView struct {
	Days           string
	Only           string
	Node, Resource string
	Spans          []string
	Filters        any
	From           time.Time
	Ticks          []chart.Tick
	Bars           []bar
	Events         []eventRow
	Older          string // the link to the next page
}

func (d *Dashboard) timelinePage(r *http.Request, now *frame) (*page, error) {
	t := &timelineView{Days: r.FormValue("days"), Only: r.FormValue("only"), Node: r.FormValue("node"), Resource: r.FormValue("resource"), Spans: []string{"1", "3", "7", "31"}, Filters: filters}
	events, err := t.read(r, d.client)
	if err != nil {
		return nil, err
	}
	for _, f := range filters {
		if f.Name == t.Only {
			events = slices.DeleteFunc(events, func(e history.Event) bool { return !f.keeps(e) })
		}
	}
	t.chart(events, time.Now())
	if until := slices.IndexFunc(events, func(e history.Event) bool { return e.Cursor().String() == r.FormValue("until") }); until >= 0 {
		events = events[:until+1]
	}
	if older := len(events) - eventsPerPage; older > 0 {
		t.Older, events = t.until(events[older-1]), events[older:]
	}
	if t.Events = eventRows(events); t.Only == "" { // who asks for one kind of events gets each of them
		t.Events = folded(events, d.failoversAround(r, now.Status, events), false)
	}
	return &page{Title: "Timeline", Section: "timeline", Template: "timeline", Data: t, Live: true}, nil
}

// read takes the days that are asked for. Otherwise it takes three, or the month if these were quiet.
func (t *timelineView) read(r *http.Request, client *api.Client) (events []history.Event, err error) {
	tries := []string{"3", "31"}
	if slices.Contains(t.Spans, t.Days) {
		tries = []string{t.Days}
	}
	for _, t.Days = range tries {
		days, _ := strconv.Atoi(t.Days) // it is one of Spans
		events, err = client.History(r.Context(), api.HistoryQuery{Since: time.Now().AddDate(0, 0, -days), Node: t.Node, Resource: t.Resource})
		if err != nil || len(events) > 0 {
			break
		}
	}
	return events, err
}

// until is the address of the page that begins with an event.
func (t *timelineView) until(e history.Event) string {
	return link("timeline", "days", t.Days, "only", t.Only, "node", t.Node, "resource", t.Resource, "until", e.Cursor().String())
}

// chart begins just before the first event.
func (t *timelineView) chart(events []history.Event, now time.Time) {
	if len(events) == 0 {
		return
	}
	step := max(now.Sub(events[0].At)/(bars-2), time.Second)
	t.From = now.Add(-bars * step)
	t.Ticks = chart.Axis{From: t.From, To: now}.Ticks(5)
	var counts, failures [bars]int
	var last [bars]history.Event
	for _, e := range events {
		i := min(max(int(e.At.Sub(t.From)/step), 0), bars-1) // the clocks of the nodes differ
		counts[i]++
		last[i] = e
		if failed(e) {
			failures[i]++
		}
	}
	most := slices.Max(counts[:])
	for i, n := range counts {
		if n == 0 {
			continue
		}
		b := bar{X: 10 * i, Height: 8 + (barHeight-8)*n/most, Tone: busy, Link: t.until(last[i])}
		b.Y = barHeight - b.Height
		b.Title = t.From.Add(time.Duration(i)*step).UTC().Format("2006-01-02 15:04:05 UTC") + ": " + plain.Count(n, "event")
		if failures[i] > 0 {
			b.Tone, b.Title = bad, b.Title+", "+plain.Count(failures[i], "failure")
		}
		t.Bars = append(t.Bars, b)
	}
}
