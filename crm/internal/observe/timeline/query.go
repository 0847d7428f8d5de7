package timeline

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// Events are those that a query selects, the oldest first.
func Events(b backend.Extended, q apitypes.HistoryQuery) ([]history.Event, error) {
	st, past := b.State(), b.Past()
	if q.Whole && lackedBy(q, st, past) {
		return nil, apitypes.Errorf(apitypes.Gone, "node %s may lack events of that part of the log", b.Self())
	}
	which := selects(q, st)
	events, err := past.Select(history.Query{After: q.After, Until: q.Until, Since: q.Since, Limit: q.Limit, Which: which})
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Unavailable, "the history of this node: %v", err)
	}
	if (q.Limit == 0 || len(events) < q.Limit) && q.After == (history.Place{}) && q.Until == (history.Place{}) {
		earlier := slices.DeleteFunc(history.Earlier(st, past.Begun()), func(e history.Event) bool { return e.At.Before(q.Since) || !which(&e) })
		if room := q.Limit - len(events); q.Limit > 0 && len(earlier) > room {
			earlier = earlier[len(earlier)-room:]
		}
		events = append(earlier, events...)
	}
	if len(events) == 0 {
		if err := knownInHistory(b, q); err != nil {
			return nil, err
		}
	}
	if !q.Versions {
		if err := tellVersions(b, events); err != nil {
			return nil, err
		}
		for i := range events {
			events[i].Version = nil
		}
	}
	return slices.Clip(append([]history.Event{}, events...)), nil
}

// lackedBy says whether a node has a gap in the part of the log that is asked for, or has not come so
// far yet.
func lackedBy(q apitypes.HistoryQuery, st *state.State, past *history.Store) bool {
	applied := history.Place{Term: st.Term, Index: st.Index}
	return applied.Compare(q.Until) < 0 || past.Lacks(history.Gap{After: q.After, Until: cmp.Or(q.Until, applied)})
}

// knownInHistory refuses names that neither the configuration nor the history knows, where
// nothing is told of them: that nothing happened would be no answer to a typing error.
func knownInHistory(b backend.Extended, q apitypes.HistoryQuery) error {
	st := b.State()
	told := func(which apitypes.HistoryQuery) bool {
		is := selects(which, st)
		events, err := b.Past().Select(history.Query{Limit: 1, Which: is})
		return err != nil || len(events) > 0 || slices.ContainsFunc(history.Earlier(st, time.Time{}), func(e history.Event) bool { return is(&e) })
	}
	if q.Resource != "" && state.FindResource(st.Config.Policy, q.Resource) == nil && !told(apitypes.HistoryQuery{Resource: q.Resource}) {
		return backend.NoResource(b.State(), q.Resource)
	}
	if q.Node != "" && !slices.Contains(backend.KnownNodes(b), q.Node) && !told(apitypes.HistoryQuery{Node: q.Node}) {
		return backend.NoNode(b, q.Node)
	}
	return nil
}

// selects says which events a query asks for: those of a group are those of its members,
// too.
func selects(q apitypes.HistoryQuery, st *state.State) func(e *history.Event) bool {
	parts := map[string]bool{q.Resource: true}
	if r := state.FindResource(st.Config.Policy, q.Resource); r != nil {
		parts = state.Descendants(r)
	}
	return func(e *history.Event) bool {
		return (q.Node == "" || e.Node == q.Node) && (q.Resource == "" || parts[state.BaseName(e.Resource)] ||
			slices.ContainsFunc(strings.Fields(e.Ran), func(name string) bool { return parts[name] }))
	}
}
