package trace

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/policy"
)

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
	if end.Before(start) {
		start = end
	}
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
