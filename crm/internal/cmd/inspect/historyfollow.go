package inspect

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
)

// reconnectPause is the time between two tries to reach a daemon that has gone.
const reconnectPause = 250 * time.Millisecond

// eventFollower prints events as they happen.
type eventFollower struct {
	app    *console.App
	first  api.HistoryQuery // what is shown of the past
	none   bool             // nothing is
	cursor string           // "": no daemon has answered yet
	broken bool             // the break was told
	width  int              // of the column of authors; it only grows
}

// followEvents prints the latest events, and then each new one until it is interrupted. After a
// break it goes on from its cursor, so it neither misses nor repeats an event.
func followEvents(ctx context.Context, a *console.App, q api.HistoryQuery, none bool) error {
	f := &eventFollower{app: a, first: q, none: none}
	for {
		err := a.API().Events(ctx, api.EventsQuery{After: f.cursor, Node: q.Node, Resource: q.Resource}, func(n *api.News) error { return f.take(ctx, n) })
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && (f.cursor == "" || !passing(err)):
			return err
		case !f.broken:
			a.Note("the daemon does not answer: waiting for it")
			f.broken = true
		}
		if !console.Sleep(ctx, reconnectPause) {
			return nil
		}
	}
}

// passing says whether an error may end when the daemon is back.
func passing(err error) bool {
	e, ok := errors.AsType[*api.Error](err)
	return ok && slices.Contains([]api.Kind{api.NotConnected, api.Unavailable, api.Timeout, api.Unknown}, e.Kind)
}

func (f *eventFollower) take(ctx context.Context, n *api.News) error {
	if f.broken {
		f.app.Note("the daemon answers again")
		f.broken = false
	}
	var err error
	switch {
	case f.cursor == "":
		err = f.printPast(ctx, n.Cursor)
	case n.Event != nil:
		err = f.print(*n.Event)
	case n.Text != "":
		f.app.Note("%s", n.Text)
	}
	if err == nil {
		f.cursor = n.Cursor
	}
	return err
}

// printPast prints the events before the cursor at which the stream begins.
func (f *eventFollower) printPast(ctx context.Context, cursor string) error {
	if f.none {
		return nil
	}
	events, err := f.app.API().History(ctx, f.first)
	if err != nil {
		return err
	}
	end, _ := history.ParseCursor(cursor)
	events = slices.DeleteFunc(events, func(e history.Event) bool { return e.Cursor().Compare(end) > 0 })
	for _, e := range events {
		f.width = max(f.width, len(e.Teller()))
	}
	for _, e := range events {
		if err := f.print(e); err != nil {
			return err
		}
	}
	return nil
}

func (f *eventFollower) print(e history.Event) error {
	if f.app.Output == console.JSON {
		return f.app.PrintLine(struct {
			history.Event
			Cursor string `json:"cursor"`
		}{e, e.Cursor().String()})
	}
	f.width = max(f.width, len(e.Teller()))
	return f.app.Print("%s  %-*s  %s\n", console.Stamp(e.At), f.width, e.Teller(), e.Text())
}
