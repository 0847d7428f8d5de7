package dashboard

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/web/chart"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// How much of the jobs one page shows.
const (
	jobRows    = 25
	runsOnAxis = 100
	axisWidth  = 1000
)

type jobsView struct {
	Span    string
	Spans   []span
	Ticks   []chart.Tick
	Rows    []jobRow
	Further string // the link to the next jobs

	// Of a page for one job.
	One    *apitypes.JobDetails
	Run    uint64
	Output string
}

type jobRow struct {
	apitypes.Job
	Bars []runBar

	runs []apitypes.Run // the newest first
}

// runBar is an attempt on the axis, or firings that never began.
type runBar struct {
	X, Width    float64
	Tone, Title string
	Run         uint64
}

// runTone is the colour of a run's or attempt's state.
func runTone(state string) string {
	return cmp.Or(map[string]string{"ok": "good", "running": "busy", "waiting": "busy", "failed": "bad", "skipped": "idle", "stopped": "idle"}[state], "warning")
}

// jobsPage shows each job's runs on a time axis; with a name only that job, with its runs and an output.
func (d *Dashboard) jobsPage(r *http.Request, f *frame) (*page, error) {
	name, from, now := r.Form.Get("name"), r.Form.Get("from"), time.Now()
	v := &jobsView{Spans: spans[:len(spans)-1]} // no run is kept for a year
	names := []string{name}
	if name == "" {
		names = nil
		for _, j := range f.Status.Jobs {
			if j.Name >= from && len(names) == jobRows {
				v.Further = link("jobs", "span", r.Form.Get("span"), "from", j.Name)
				break
			} else if j.Name >= from {
				names = append(names, j.Name)
			}
		}
	}
	for _, one := range names {
		j, err := d.client.Job(r.Context(), one, runsOnAxis)
		if err != nil {
			return nil, err
		}
		if v.Rows = append(v.Rows, jobRow{Job: j.Job, runs: j.Runs}); name != "" {
			v.One = j
			d.addOutput(r, v)
		}
	}
	v.draw(r.Form.Get("span"), now)
	return &page{Title: cmp.Or(name, "Jobs"), Section: "jobs", Template: "jobs", Data: v, Live: true}, nil
}

// draw puts the runs on the span that is asked for, or else on the shortest one that has the last ten of each job.
func (v *jobsView) draw(asked string, now time.Time) {
	at := slices.IndexFunc(v.Spans, func(s span) bool { return s.Name == asked })
	if at < 0 {
		at = 0
		for _, row := range v.Rows {
			for len(row.runs) > 0 && at+1 < len(v.Spans) && now.Sub(row.runs[min(len(row.runs), 10)-1].Due) > v.Spans[at].length {
				at++
			}
		}
	}
	axis := chart.Axis{From: now.Add(-v.Spans[at].length), To: now}
	v.Span, v.Ticks = v.Spans[at].Name, axis.Ticks(5)
	for i := range v.Rows {
		v.Rows[i].Bars = runBars(v.Rows[i].runs, axis.From, axis.To)
	}
}

// Share is how long a run took, in percent of the longest one.
func (v *jobsView) Share(run apitypes.Run) int64 {
	took := func(r apitypes.Run) int64 {
		return max(r.Ended.Sub(r.Began).Milliseconds(), 0) * int64(truth(!r.Began.IsZero()))
	}
	longest := int64(1)
	for _, other := range v.One.Runs {
		longest = max(longest, took(other))
	}
	return 100 * took(run) / longest
}

func runBars(runs []apitypes.Run, from, to time.Time) (out []runBar) {
	at := func(t time.Time) float64 {
		return axisWidth * min(max(float64(t.Sub(from))/float64(to.Sub(from)), 0), 1)
	}
	add := func(r apitypes.Run, state, title string, began, ended time.Time) {
		if width := max(at(ended)-at(began), 3); ended.After(from) {
			out = append(out, runBar{X: float64(int(min(at(began), axisWidth-width))), Width: float64(int(width)), Tone: runTone(state), Run: r.ID, Title: fmt.Sprintf("run %d: %s", r.ID, title)})
		}
	}
	for _, r := range slices.Backward(runs) {
		if len(r.Attempts) == 0 && r.Over() {
			add(r, r.State, r.State, cmp.Or(r.FirstDue, r.Due), r.Due)
		}
		for _, a := range r.Attempts {
			add(r, a.State, a.State+" on "+a.Node, a.Began, a.Began.Add(time.Duration(a.TookMS)*time.Millisecond))
		}
	}
	slices.SortStableFunc(out, func(a, b runBar) int { return cmp.Compare(truth(a.Tone == "bad"), truth(b.Tone == "bad")) }) // failures lie on top
	return out
}

func truth(b bool) int {
	if b {
		return 1
	}
	return 0
}

// outputBytes is how much of an output's end a page shows.
const outputBytes = 16 << 10

// addOutput adds the end of the output of the run that is asked for, or of the latest one.
func (d *Dashboard) addOutput(r *http.Request, v *jobsView) {
	wanted, _ := strconv.ParseUint(r.Form.Get("run"), 10, 64)
	i := slices.IndexFunc(v.One.Runs, func(run apitypes.Run) bool { return len(run.Attempts) > 0 && (wanted == 0 || run.ID == wanted) })
	if i < 0 || !d.rights(r).MayOperate(v.One.Name) {
		return
	}
	run := v.One.Runs[i]
	a := run.Attempts[len(run.Attempts)-1]
	out, err := d.client.RunOutput(r.Context(), run.Job, a.Token, max(a.Output-outputBytes, 0))
	if v.Run = run.ID; err != nil {
		v.Output = err.Error()
		return
	}
	v.Output = cmp.Or(plain.Text(string(out.Data[max(len(out.Data)-outputBytes, 0):])), "(nothing)")
}
