package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

const (
	eventsAlive = 15 * time.Second      // the longest silence of a stream of events
	eventsPause = 25 * time.Millisecond // after each write, so that a burst costs a watcher few system calls
	gapTimeout  = 10 * time.Second      // for the other members to supply what this one has missed
)

// getEvents streams the events after a cursor, or from now on.
func (s *Server) getEvents(w http.ResponseWriter, r *http.Request) {
	f, err := s.newFeed(r)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	out := newNewsStream(w, r)
	if r.Method == http.MethodHead {
		return
	}
	f.notice(apitypes.NoticeStart, "")
	alive := time.NewTimer(eventsAlive)
	defer alive.Stop()
	for {
		changed := f.past.Changed()
		more, err := f.advance()
		if err != nil { // the client comes back with its cursor, and gets the error then
			return
		}
		if len(f.lines) > 0 {
			if out.write(f.lines) != nil {
				return
			}
			f.lines = f.lines[:0]
			alive.Reset(eventsAlive)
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
		case <-r.Context().Done():
			return
		case <-s.ended:
			return
		}
	}
}

// feed is one watcher's way through the history.
type feed struct {
	server *Server
	past   *history.Store
	query  apitypes.HistoryQuery

	cursor   history.Cursor
	cutOff   bool             // the watcher was told that there is no quorum
	gapSince time.Time        // since when it waits for a gap to be filled
	again    <-chan time.Time // when to look again, whatever happens
	lines    []apitypes.News  // not sent yet
}

func (s *Server) newFeed(r *http.Request) (*feed, error) {
	v := r.URL.Query()
	for _, name := range mapkeys.Sorted(v) {
		if !slices.Contains([]string{"after", "node", "resource"}, name) {
			return nil, apitypes.Errorf(apitypes.BadRequest, "unknown query parameter %q: /v1/events takes after, node and resource", name)
		}
	}
	f := &feed{server: s, past: s.backend.Past(), query: apitypes.HistoryQuery{Node: v.Get("node"), Resource: v.Get("resource")}}
	if f.past == nil {
		return nil, apitypes.Errorf(apitypes.NoSuch, "this daemon keeps no history")
	}
	f.cursor = f.past.End()
	if text := cmp.Or(r.Header.Get("Last-Event-ID"), v.Get("after")); text != "" {
		var ok bool
		if f.cursor, ok = history.ParseCursor(text); !ok {
			return nil, apitypes.Errorf(apitypes.BadRequest, "%.40q is no cursor: use one that /v1/events has sent, or 0 for the oldest event that is kept", text)
		}
		if err := f.checkCursor(r.Context()); err != nil {
			return nil, err
		}
	}
	return f, s.knownInHistory(f.query)
}

// checkCursor refuses a cursor that is too old, or that this cluster has never given out. One that
// is ahead only because this node lags is fine.
func (f *feed) checkCursor(ctx context.Context) error {
	backend := f.server.backend
	ahead := func() bool {
		st := backend.State()
		return f.cursor.Place.Compare(history.Place{Term: st.Term, Index: st.Index}) > 0
	}
	if ahead() {
		wait, cancel := context.WithTimeout(ctx, draftSyncLimit)
		defer cancel()
		if backend.Sync(wait) == nil && ahead() {
			return apitypes.Errorf(apitypes.BadRequest, "the cursor %v lies after the end of this cluster's log: it comes from another cluster", f.cursor)
		}
	}
	switch _, err := f.past.Next(f.cursor); {
	case errors.Is(err, history.ErrForgotten):
		return apitypes.Errorf(apitypes.Gone, "the cursor %v is older than the history of node %s, which begins at %s: read the status anew, and go on with after=0 or without a cursor",
			f.cursor, backend.Self(), f.past.Begun().Format(time.RFC3339))
	case err != nil:
		return apitypes.Errorf(apitypes.Unavailable, "the history of this node: %v", err)
	}
	return nil
}

func (f *feed) notice(n apitypes.Notice, text string) {
	f.lines = append(f.lines, apitypes.News{Cursor: f.cursor.String(), Notice: n, Text: text})
}

// advance turns the next page of the history into lines, and says whether another may be waiting.
func (f *feed) advance() (more bool, err error) {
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

func (f *feed) add(events []history.Event) {
	if len(events) == 0 {
		return
	}
	wanted := selects(f.query, f.server.backend.State())
	for _, e := range events {
		if f.cursor = e.Cursor(); wanted(&e) {
			e = f.server.teller.Told(e)
			f.lines = append(f.lines, apitypes.News{Cursor: f.cursor.String(), Event: &e, Text: e.Text()})
		}
	}
}

// cross waits a while for a gap to be filled. Then it tells of the gap, and goes on after it.
func (f *feed) cross(page history.Page) (more bool, err error) {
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
	f.notice(apitypes.NoticeGap, fmt.Sprintf("node %s may lack events of the log entries %d to %d, and goes on after them: another node may have them after the cursor %v",
		f.server.backend.Self(), max(page.Gap.After.Index, f.cursor.Index)+1, page.Gap.Until.Index, f.cursor))
	f.add(events)
	f.cursor, f.gapSince = next, time.Time{}
	return true, nil
}

func (f *feed) tellQuorum() {
	since := f.past.CutOff()
	switch self := f.server.backend.Self(); {
	case !since.IsZero() && !f.cutOff:
		f.notice(apitypes.NoticeNoQuorum, "node "+self+" has had no quorum since "+since.UTC().Format("2006-01-02 15:04:05 MST")+": it learns of no events until that is back")
	case since.IsZero() && f.cutOff:
		f.notice(apitypes.NoticeQuorum, "node "+self+" has quorum again")
	}
	f.cutOff = !since.IsZero()
}
