package trace

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/internal/times"
	"github.com/holdfast-ha/holdfast/policy"
)

const (
	// shortRest is how long after its last action an episode takes further ones, and how long a cause
	// waits for its first.
	shortRest = 2 * time.Second
	// failoverRest is longer, because replicas may compare their positions before one is promoted.
	failoverRest = 10 * time.Second
	// Longest bounds an episode in a cluster that never comes to rest.
	Longest = time.Hour
)

// Episode is what the cluster did about one thing, with its causes, in the order of the history.
type Episode []history.Event

// Divide cuts events into episodes. Causes that led to no action are left out; rest are those at the
// end, which still may.
func Divide(events []history.Event) (episodes []Episode, rest []history.Event) {
	var cur *open
	for _, e := range events {
		if e.Kind == history.Link || e.Kind == history.Job { // no decision depends on it
			continue
		}
		if !isAction(e) {
			rest = append(rest, e)
			continue
		}
		if cur == nil || !cur.takes(e, rest) {
			cur, episodes = &open{began: e.At, fencing: map[string]bool{}}, append(episodes, nil)
			rest = slices.DeleteFunc(rest, func(c history.Event) bool { return ordered(e).Sub(c.At) > waitsForAction(c, e) })
		}
		for _, each := range append(rest, e) {
			cur.add(each)
			episodes[len(episodes)-1] = append(episodes[len(episodes)-1], each)
		}
		rest = nil
	}
	return episodes, rest
}

// open is what Divide needs to know of the latest episode.
type open struct {
	began, ended time.Time
	failover     bool
	fencing      map[string]bool // the targets of fencings that are not over
}

func (o *open) add(e history.Event) {
	o.ended, o.failover = e.At, o.failover || isFailover(e)
	switch {
	case isFenceOrder(e):
		o.fencing[e.Node] = true
	case !e.Failed && (e.Kind == history.Fencing || e.Kind == history.Node): // confirmed, or the node is back by itself
		delete(o.fencing, e.Node)
	}
}

// takes says whether an action belongs to the episode. causes came between the two.
func (o *open) takes(action history.Event, causes []history.Event) bool {
	at := ordered(action)
	switch {
	case action.At.Sub(o.began) > Longest:
		return false
	case len(o.fencing) > 0, len(causes) > 0 && at.Before(causes[0].At):
		return true
	case o.failover:
		asked := func(c history.Event) bool { return c.Kind == history.Change && c.At.After(o.ended) && !at.Before(c.At) }
		return at.Sub(o.ended) <= failoverRest && !slices.ContainsFunc(causes, asked)
	}
	return len(causes) == 0 && at.Sub(o.ended) <= shortRest
}

// Settles is how long after the last of some events nothing more can belong to them, if nothing is in
// progress.
func Settles(events []history.Event) time.Duration {
	if slices.ContainsFunc(events, isFailover) {
		return failoverRest
	}
	return shortRest
}

// waitsForAction is long for the demotion of a failed instance, which follows notifications that leave no event.
func waitsForAction(cause, action history.Event) time.Duration {
	if cause.Failed && action.Task == policy.TaskDemote && cause.Resource == action.Resource && cause.Node == action.Node {
		return Longest
	}
	return Settles([]history.Event{cause})
}

// isAction is false for what monitors and checks find.
func isAction(e history.Event) bool {
	return e.Kind == history.Fencing || e.Kind == history.Resource && e.Task != policy.TaskMonitor && !e.Ordered.IsZero()
}

func isLoss(e history.Event) bool { return e.Kind == history.Node && e.Failed }

func isFailover(e history.Event) bool {
	return isLoss(e) || e.Kind == history.Fencing && e.Task != policy.TaskOn
}

// isFenceOrder tells the order for a fencing from its result.
func isFenceOrder(e history.Event) bool {
	return e.Kind == history.Fencing && e.Task != policy.TaskOn && e.Ordered.IsZero()
}

// ordered is when an action was decided.
func ordered(e history.Event) time.Time {
	if e.Ordered.IsZero() {
		return e.At
	}
	return e.Ordered
}

// Span is a stretch of time in an episode.
type Span struct {
	Name       string
	Start, End time.Time
	Event      history.Event // what ended it, with its reason
	Failed     bool
}

// Spans are the whole episode, and then its parts in the order in which they ended.
func (ep Episode) Spans() []Span {
	spans := []Span{{}}
	var news []time.Time // when the controller learned what it has not acted on yet
	for _, e := range ep {
		if !e.LastHeard.IsZero() {
			spans = append(spans, span("silence "+e.Node, e.LastHeard, ordered(e), e, false))
		}
		if !isAction(e) {
			news = append(news, e.At)
			continue
		}
		known := slices.DeleteFunc(slices.Clone(news), ordered(e).Before)
		if len(known) > 0 && (isFenceOrder(e) || !isFailover(e)) { // a fencing that ends was decided when it was ordered
			spans, news = append(spans, span("decision", known[len(known)-1], ordered(e), e, false)), nil
		}
		if isFenceOrder(e) {
			continue
		}
		spans = append(spans, span(actionName(e), e.At.Add(-time.Duration(e.TookMS)*time.Millisecond), e.At, e, e.Failed))
		if isFailover(e) && !e.Failed {
			news = append(news, e.At) // the recovery is decided now
		}
	}
	whole := Span{Name: ep.name(), Start: ep[0].At, End: ep[len(ep)-1].At, Event: ep[max(slices.IndexFunc(ep, isFailover), 0)]}
	for _, s := range spans[1:] {
		if whole.Failed = whole.Failed || s.Failed; s.Start.Before(whole.Start) {
			whole.Start = s.Start
		}
	}
	spans[0] = whole
	return spans
}

// span never ends before it starts, though its times may come from the clocks of two nodes.
func span(name string, start, end time.Time, e history.Event, failed bool) Span {
	start = times.Earlier(start, end)
	return Span{Name: name, Start: start, End: end, Event: e, Failed: failed}
}

func actionName(e history.Event) string {
	switch {
	case e.Kind == history.Resource:
		return e.Task + " " + e.Resource
	case e.Task == policy.TaskOn:
		return "switch on " + e.Node
	}
	return "fence " + e.Node
}

// name is one of a few words, as tracing systems group by it.
func (ep Episode) name() string {
	switch first := ep[0]; {
	case slices.ContainsFunc(ep, isFailover):
		return "failover"
	case first.Kind == history.Change:
		return "change"
	case first.Kind == history.Resource && first.Failed && !isAction(first):
		return "recovery"
	case first.Turn == history.Joined:
		return "join"
	}
	return "transition"
}

// firstAction names an episode: unlike its causes, it does not depend on where a reader began.
func (ep Episode) firstAction() history.Event { return ep[max(slices.IndexFunc(ep, isAction), 0)] }
