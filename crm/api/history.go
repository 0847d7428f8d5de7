package api

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func parseHistoryQuery(v url.Values) (apitypes.HistoryQuery, error) {
	q := apitypes.HistoryQuery{Node: v.Get("node"), Resource: v.Get("resource"), Versions: v.Get("versions") == "true", Whole: v.Get("whole") == "true"}
	var err error
	if text := v.Get("since"); text != "" {
		if q.Since, err = time.Parse(time.RFC3339Nano, text); err != nil {
			return q, apitypes.Errorf(apitypes.BadRequest, "since=%s is no time such as 2026-03-01T14:00:00Z", text)
		}
	}
	if text := v.Get("limit"); text != "" {
		if q.Limit, err = strconv.Atoi(text); err != nil || q.Limit < 0 {
			return q, apitypes.Errorf(apitypes.BadRequest, "limit=%s is no number", text)
		}
	}
	for name, place := range map[string]*history.Place{"after": &q.After, "until": &q.Until} {
		if text := v.Get(name); text != "" && json.Unmarshal([]byte(text), place) != nil {
			return q, apitypes.Errorf(apitypes.BadRequest, `%s=%s is no place in the log such as {"term":2,"index":41}`, name, text)
		}
	}
	return q, nil
}

// History is what happened, the oldest first.
func (c *Client) History(ctx context.Context, q apitypes.HistoryQuery) ([]history.Event, error) {
	list, err := call[[]history.Event](ctx, c, http.MethodGet, "history?"+q.Encode(), nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

func (s *Server) getHistory(r *http.Request) (any, error) {
	q, err := parseHistoryQuery(r.URL.Query())
	if err != nil {
		return nil, err
	}
	st, past := s.backend.State(), s.backend.Past()
	if q.Whole && lackedBy(q, st, past) {
		return nil, apitypes.Errorf(apitypes.Gone, "node %s may lack events of that part of the log", s.backend.Self())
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
		if err := s.knownInHistory(q); err != nil {
			return nil, err
		}
	}
	if !q.Versions {
		if err := tellVersions(s.backend, events); err != nil {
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
func (s *Server) knownInHistory(q apitypes.HistoryQuery) error {
	st := s.backend.State()
	told := func(which apitypes.HistoryQuery) bool {
		is := selects(which, st)
		events, err := s.backend.Past().Select(history.Query{Limit: 1, Which: is})
		return err != nil || len(events) > 0 || slices.ContainsFunc(history.Earlier(st, time.Time{}), func(e history.Event) bool { return is(&e) })
	}
	if q.Resource != "" && state.FindResource(st.Config.Policy, q.Resource) == nil && !told(apitypes.HistoryQuery{Resource: q.Resource}) {
		return s.noResource(q.Resource)
	}
	if q.Node != "" && !slices.Contains(s.knownNodes(), q.Node) && !told(apitypes.HistoryQuery{Node: q.Node}) {
		return apitypes.Errorf(apitypes.NoSuch, "there is no node %s: the cluster knows %s", q.Node, strings.Join(s.knownNodes(), ", "))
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

// olderVersions are the configurations before the present one, the oldest first: the
// state keeps the last ones, this node's history those of a month.
func olderVersions(b backend.Extended) ([]state.Version, error) {
	st := b.State()
	events, err := b.Past().Select(history.Query{Which: func(e *history.Event) bool { return e.Version != nil }})
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Unavailable, "the history of this node: %v", err)
	}
	known := map[int64]state.Version{}
	for _, e := range events {
		known[e.Version.Version] = *e.Version
	}
	for _, v := range st.Versions {
		known[v.Version] = v
	}
	delete(known, st.Config.Version)
	out := make([]state.Version, 0, len(known))
	for _, v := range known {
		out = append(out, v)
	}
	slices.SortFunc(out, func(a, b state.Version) int { return int(a.Version - b.Version) })
	return out, nil
}
