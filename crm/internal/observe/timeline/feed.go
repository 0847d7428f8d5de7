package timeline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// Alive is the longest silence of a feed.
const Alive = 15 * time.Second

const (
	eventsPause = 25 * time.Millisecond // after each write, so that a burst costs a watcher few system calls
	gapTimeout  = 10 * time.Second      // for the other members to supply what this one has missed
)

// Follow opens a feed of the events after a cursor, or from now on.
func (t *Teller) Follow(ctx context.Context, q apitypes.EventsQuery) (*Feed, error) {
	f := &Feed{backend: t.backend, teller: t, past: t.backend.Past(), query: apitypes.HistoryQuery{Node: q.Node, Resource: q.Resource}}
	if f.past == nil {
		return nil, apitypes.Errorf(apitypes.NoSuch, "this daemon keeps no history")
	}
	f.cursor = f.past.End()
	if q.After != "" {
		var ok bool
		if f.cursor, ok = history.ParseCursor(q.After); !ok {
			return nil, apitypes.Errorf(apitypes.BadRequest, "%.40q is not a cursor: use a cursor returned by /v1/events, or 0 to start at the oldest available event", q.After)
		}
		if err := f.checkCursor(ctx); err != nil {
			return nil, err
		}
	}
	return f, knownInHistory(f.backend, f.query)
}

// Run writes the feed's lines until that fails, or ctx or the daemon ends.
func (f *Feed) Run(ctx context.Context, ended <-chan struct{}, write func([]apitypes.News) error) {
	f.notice(apitypes.NoticeStart, "")
	alive := time.NewTimer(Alive)
	defer alive.Stop()
	for {
		changed := f.past.Changed()
		more, err := f.advance()
		if err != nil { // the client comes back with its cursor, and gets the error then
			return
		}
		if len(f.lines) > 0 {
			if write(f.lines) != nil {
				return
			}
			f.lines = f.lines[:0]
			alive.Reset(Alive)
			if !more {
				changed = nil
				f.again = time.After(eventsPause)
			}
		}
		if more {
			f.again = time.After(0)
		}
		select {
		case <-changed:
		case <-f.again:
		case <-alive.C:
			f.notice(apitypes.NoticeAlive, "")
		case <-ctx.Done():
			return
		case <-ended:
			return
		}
	}
}

// Feed is one watcher's way through the history.
type Feed struct {
	backend backend.Extended
	teller  *Teller
	past    *history.Store
	query   apitypes.HistoryQuery

	cursor   history.Cursor
	cutOff   bool             // the watcher was told that there is no quorum
	gapSince time.Time        // since when it waits for a gap to be filled
	again    <-chan time.Time // when to look again, whatever happens
	lines    []apitypes.News  // not sent yet
}

// checkCursor refuses a cursor that is too old, or that this cluster has never given out. One that
// is ahead only because this node lags is fine.
func (f *Feed) checkCursor(ctx context.Context) error {
	ahead := func(st *state.State) bool {
		return f.cursor.Place.Compare(history.Place{Term: st.Term, Index: st.Index}) > 0
	}
	if ahead(f.backend.State()) {
		if st, ok := backend.Fresh(ctx, f.backend); ok && ahead(st) {
			return apitypes.Errorf(apitypes.BadRequest, "the cursor %v is beyond the end of this cluster's log, so it must come from another cluster", f.cursor)
		}
	}
	switch _, err := f.past.Next(f.cursor); {
	case errors.Is(err, history.ErrForgotten):
		return apitypes.Errorf(apitypes.Gone, "the cursor %v is older than the history of node %s, which begins at %s: read the status again, and continue with after=0 or no cursor",
			f.cursor, f.backend.Self(), f.past.Begun().Format(time.RFC3339))
	case err != nil:
		return apitypes.Errorf(apitypes.Unavailable, "cannot read the history of this node: %v", err)
	}
	return nil
}

func (f *Feed) notice(n apitypes.Notice, text string) {
	f.lines = append(f.lines, apitypes.News{Cursor: f.cursor.String(), Notice: n, Text: text})
}

// advance turns the next page of the history into lines, and says whether another may be waiting.
func (f *Feed) advance() (more bool, err error) {
	f.tellQuorum()
	page, err := f.past.Next(f.cursor)
	if err != nil {
		return false, err
	}
	if page.Gap != nil {
		return f.cross(page)
	}
	f.gapSince = time.Time{}
	f.add(page.Events)
	return len(page.Events) > 0 && f.cursor.Compare(f.past.End()) < 0, nil
}

func (f *Feed) add(events []history.Event) {
	if len(events) == 0 {
		return
	}
	wanted := selects(f.query, f.backend.State())
	for _, e := range events {
		if f.cursor = e.Cursor(); wanted(&e) {
			e = f.teller.Told(e)
			f.lines = append(f.lines, apitypes.News{Cursor: f.cursor.String(), Event: &e, Text: e.Text()})
		}
	}
}

// cross waits a while for a gap to be filled. Then it tells of the gap, and goes on after it.
func (f *Feed) cross(page history.Page) (more bool, err error) {
	if f.gapSince.IsZero() {
		f.gapSince = time.Now()
	}
	if left := gapTimeout - time.Since(f.gapSince); page.Asking && left > 0 {
		f.again = time.After(left)
		return false, nil
	}
	events, next, err := f.past.Beyond(*page.Gap, f.cursor)
	if err != nil {
		return false, err
	}
	f.notice(apitypes.NoticeGap, fmt.Sprintf("node %s skipped log entries %d to %d, because its history may be incomplete: to get their events, query another node with the cursor %v",
		f.backend.Self(), max(page.Gap.After.Index, f.cursor.Index)+1, page.Gap.Until.Index, f.cursor))
	f.add(events)
	f.cursor, f.gapSince = next, time.Time{}
	return true, nil
}

func (f *Feed) tellQuorum() {
	since := f.past.CutOff()
	switch self := f.backend.Self(); {
	case !since.IsZero() && !f.cutOff:
		f.notice(apitypes.NoticeNoQuorum, "node "+self+" has had no quorum since "+since.UTC().Format("2006-01-02 15:04:05 MST")+": it receives no events until quorum is restored")
	case since.IsZero() && f.cutOff:
		f.notice(apitypes.NoticeQuorum, "node "+self+" has quorum again")
	}
	f.cutOff = !since.IsZero()
}

// Events are those that a query selects, the oldest first.
func Events(b backend.Extended, q apitypes.HistoryQuery) ([]history.Event, error) {
	st, past := b.State(), b.Past()
	if q.Whole && lackedBy(q, st, past) {
		return nil, apitypes.Errorf(apitypes.Gone, "node %s may be missing events in the requested range of the log", b.Self())
	}
	which := selects(q, st)
	events, err := past.Select(history.Query{After: q.After, Until: q.Until, Since: q.Since, Limit: q.Limit, Which: which})
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Unavailable, "cannot read the history of this node: %v", err)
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
