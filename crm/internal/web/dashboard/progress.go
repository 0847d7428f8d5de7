package dashboard

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// progress is what has become of a change so far.
type progress struct {
	badge
	Link  string // that tells it again
	Over  bool
	Lines []outcome
	Now   []resourceRow // after failures
}

// progressLimit is how long a page waits for the end of a change. Most are over by then.
const progressLimit = 700 * time.Millisecond

// maxConcerned is how many names of resources a link carries.
const maxConcerned = 50

// followed is a change whose progress is told. It is carried from one look to the next, because the
// state forgets what has happened on a node that is fenced.
type followed struct {
	change    api.Change
	held      bool            // maintenance keeps it from having its full effect
	target    string          // the node of a move
	concerned map[string]bool // the resources that it is known to act on
}

func (f followed) link() string {
	names := slices.Sorted(maps.Keys(f.concerned))
	return link("progress", "index", strconv.FormatUint(f.change.Index, 10), "object", f.change.Object, "held", map[bool]string{true: "1"}[f.held],
		"target", f.target, "with", strings.Join(names[:min(len(names), maxConcerned)], " "))
}

func (d *Dashboard) progressPage(r *http.Request, _ *frame) (*page, error) {
	index, err := strconv.ParseUint(r.FormValue("index"), 10, 64)
	if err != nil {
		return nil, badRequest("%q is not the index of a change", r.FormValue("index"))
	}
	f := followed{api.Change{Index: index, Object: r.FormValue("object")}, r.FormValue("held") != "", r.FormValue("target"), map[string]bool{}}
	for name := range strings.FieldsSeq(r.FormValue("with")) {
		f.concerned[name] = true
	}
	return &page{Title: "Progress", Template: "progress-page", Data: d.progress(r, f)}, nil
}

// progress follows a change for a moment.
func (d *Dashboard) progress(r *http.Request, f followed) *progress {
	told, final, err := d.wait(r, f)
	events, _ := d.server.Feed().Events(eventsRead) // without them, the wait's own steps are shown
	steps := allSteps(told, events, f)
	p := &progress{badge: badge{busy, "In progress"}, Link: f.link()}
	for _, s := range steps {
		p.Lines = append(p.Lines, outcome{badge: s.badge(), Text: s.text})
	}
	if err != nil {
		p.Lines = append(p.Lines, outcome{badge: badge{warning, "Unknown"}, Text: err.Error()})
		return p
	}
	for _, text := range final.Waiting {
		p.Lines = append(p.Lines, outcome{badge: badge{busy, "In progress"}, Text: text})
	}
	p.Lines = append(p.Lines, outcomesOf(&api.Plan{Blocked: final.Blocked}, nil)...)
	p.Lines = p.Lines[max(0, len(p.Lines)-maxLines):]
	switch {
	case final.Result == api.StillWorking:
	case final.Result == api.SomeFailed || slices.ContainsFunc(steps, func(s doneStep) bool { return !s.ok }):
		p.afterFailures(f, steps, final, d.overview.current())
	case final.Result == api.HeldBack:
		p.badge, p.Over = badge{bad, "Blocked"}, true
	case f.held:
		p.badge, p.Over = badge{warning, "Held back"}, true
	default:
		p.badge, p.Over = badge{good, "Done"}, true
		d.askChecks(r.Context(), p, f, steps, events)
	}
	return p
}

// wait returns the steps that end within progressLimit, and adds to what the change concerns.
func (d *Dashboard) wait(r *http.Request, f followed) (told []doneStep, final *api.Final, err error) {
	final, err = d.client.Wait(r.Context(), &f.change, progressLimit, func(e *api.Event) {
		switch x := e.Ended; {
		case e.Fence != nil && e.Fence.Over:
			told = append(told, doneStep{node: e.Fence.Target, ok: e.Fence.OK, text: e.Fence.Text})
		case x != nil && (x.Task != policy.TaskMonitor || !x.OK):
			told = append(told, operationStep(x.Task, x.Resource, x.Node, x.OK, strings.TrimSuffix(x.Result+": "+x.Reason, ": ")))
			f.concerned[state.BaseName(x.Resource)] = true
		case e.Began != nil:
			f.concerned[state.BaseName(e.Began.Resource)] = true
		}
	})
	return told, final, err
}

// afterFailures judges a change during which something failed by where it has ended, and shows that.
// A start may have succeeded on another node, and a stop by the fencing of its node.
func (p *progress) afterFailures(f followed, steps []doneStep, final *api.Final, now *frame) {
	if now.Status.Index < final.Index {
		return // the next look has a status that knows the end
	}
	for _, row := range resourceRows(now.Status, nodeCards(now.Status, now.silent)) {
		if f.concerned[row.primitive] && len(p.Now) < maxLines {
			p.Now = append(p.Now, row)
		}
	}
	p.badge, p.Over = badge{warning, "Done, with failures"}, true
	if len(final.Blocked) > 0 || slices.ContainsFunc(p.Now, func(row resourceRow) bool { return row.Tone == bad || row.Tone == busy }) ||
		slices.ContainsFunc(steps, func(s doneStep) bool { return !s.ok && s.node == f.target }) {
		p.badge = badge{bad, "Failed"}
	}
}

// doneStep is an operation or, without a resource, a fencing.
type doneStep struct {
	task, resource, node string
	ok                   bool
	text                 string
}

func (s doneStep) badge() badge {
	if s.resource == "" && s.ok {
		return badge{warning, "Fenced"}
	}
	return verdictBadge(s.ok)
}

func operationStep(task, resource, node string, ok bool, failure string) doneStep {
	s := doneStep{task, state.BaseName(resource), node, ok, task + " " + state.BaseName(resource) + " on " + node}
	if !ok {
		s.text += ": " + failure
	}
	return s
}

// allSteps completes what a wait has told, and puts it into the order of the log. A wait reads the
// state, in which a start takes the place of the stop before it. The history has both.
func allSteps(told []doneStep, events []history.Event, f followed) []doneStep {
	rest := slices.Clone(told)
	var out []doneStep
	for _, e := range events {
		var s doneStep
		switch {
		case e.Index <= f.change.Index:
			continue
		case e.Kind == history.Fencing && (e.Turn == history.Fenced || e.Failed):
			s = doneStep{node: e.Node, ok: !e.Failed, text: e.What}
		case e.Kind == history.Resource && e.Failed && e.Task == policy.TaskStop: // its fencing may have been quicker than the wait
			s, f.concerned[state.BaseName(e.Resource)] = doneStep{e.Task, state.BaseName(e.Resource), e.Node, false, e.What}, true
		case e.Kind == history.Resource && f.concerned[state.BaseName(e.Resource)] && slices.Contains(stepTasks, e.Task) && (e.Failed || e.Task != policy.TaskMonitor):
			if s = operationStep(e.Task, e.Resource, e.Node, !e.Failed, ""); e.Failed {
				s.text = e.What
			}
		default:
			continue
		}
		rest = slices.DeleteFunc(rest, func(t doneStep) bool { t.text = s.text; return t == s })
		out = append(out, s)
	}
	return append(out, rest...)
}

var stepTasks = []string{policy.TaskStart, policy.TaskStop, policy.TaskPromote, policy.TaskDemote, policy.TaskMigrateTo, policy.TaskMigrateFrom, policy.TaskMonitor}

func verdictBadge(ok bool) badge {
	if ok {
		return badge{good, "Done"}
	}
	return badge{bad, "Failed"}
}

const (
	answerLimit = 6 * time.Second // for the checks of one change; above a check's default timeout
	comingUp    = 3 * time.Second // after its start, a service may still be opening its port
)

// askChecks runs the checks of what a change has started, or has left failing as a clean-up may.
// A start succeeds also on a node where
// the service is broken, and whoever reads "Done" closes the page.
func (d *Dashboard) askChecks(ctx context.Context, p *progress, f followed, steps []doneStep, events []history.Event) {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	var started []string
	for _, s := range steps {
		if s.ok && (s.task == policy.TaskStart || s.task == policy.TaskPromote) && !slices.Contains(started, s.resource) {
			started = append(started, s.resource)
		}
	}
	st := d.overview.current().Status
	if path := find(st.Resources, f.change.Object); path != nil && len(steps) == 0 && path[len(path)-1].Role != policy.RoleStopped && !path[len(path)-1].Unmanaged && !path[len(path)-1].Disabled {
		started = append(started, f.change.Object)
	}
	for _, name := range started {
		if _, err := d.permits.RunChecks(ctx, name); err != nil && apiError(err).Kind == api.Privilege {
			continue
		}
		results, _ := d.client.RunChecks(ctx, name) // most resources have no check
		at := slices.IndexFunc(results, func(r api.CheckResult) bool { return r.Result == api.CheckFailed && r.Server == "" })
		if at < 0 {
			continue
		}
		r := results[at]
		p.Lines = append(p.Lines, outcome{badge: checkFails, Text: r.Resource + " on " + r.Node + ": " + r.Asked + ": " + r.Answer})
		if p.badge = (badge{warning, "Done, but a check is failing"}); justStarted(name, events) {
			p.badge, p.Over = badge{busy, "In progress"}, false
			return
		}
	}
}

func justStarted(name string, events []history.Event) bool {
	return slices.ContainsFunc(events, func(e history.Event) bool {
		return e.Task == policy.TaskStart && state.BaseName(e.Resource) == name && time.Since(e.At).Abs() < comingUp
	})
}
