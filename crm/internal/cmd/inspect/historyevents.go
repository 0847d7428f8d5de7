package inspect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

func newHistoryEvents(app *console.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "events",
		Aliases: []string{"log"},
		Short:   "List cluster events and their causes, oldest first",
		Long: `List failures, starts, stops, fencings and changes with their reasons, oldest first.
Every node keeps events for a month. Repeated events are shown once.

With -f, each new event is printed on its own line, even across a restart of the daemon.
With --limit 0, only new events are shown. With -o json, each line is one object.`,
		Example: "  crm history events --since 3h\n  crm history events --since \"2026-03-01 22:00\" --node n1\n  crm history events --resource web --limit 200",
		Args:    console.NoArguments,
	}
	cmd.RunE = tellEvents(app, cmd)
	return cmd
}

// tellEvents gives a command the flags that select events, and what answers it.
func tellEvents(a *console.App, cmd *cobra.Command) func(*cobra.Command, []string) error {
	q, since, follow := api.HistoryQuery{}, "", false
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "keep printing events as they happen, until interrupted")
	cmd.Flags().IntVar(&q.Limit, "limit", 50, "show at most this many of the newest events")
	cmd.Flags().StringVar(&since, "since", "", "start of the period, as an age or a time in UTC: 3h, 2d, 22:00, \"2026-03-01 22:00\"")
	cmd.Flags().StringVar(&q.Node, "node", "", "only events on this node")
	cmd.Flags().StringVar(&q.Resource, "resource", "", "only events of this resource")
	_ = cmd.RegisterFlagCompletionFunc("node", a.CompleteNodes) // fails only for a flag that is not there
	_ = cmd.RegisterFlagCompletionFunc("resource", a.CompleteResources)
	return func(cmd *cobra.Command, _ []string) error {
		q := q
		var err error
		if q.Since, err = console.ParseSince(since, time.Now()); err != nil {
			return exit.Errorf(exit.Usage, "--since: %v", err)
		}
		if !q.Since.IsZero() && !cmd.Flags().Changed("limit") {
			q.Limit = 0
		}
		if q.Limit < 0 {
			return exit.Errorf(exit.Usage, "--limit: %d is negative", q.Limit)
		}
		if follow {
			return followEvents(cmd.Context(), a, q, q.Limit == 0 && since == "")
		}
		limit := q.Limit
		if limit > 0 {
			q.Limit++ // one more shows whether there is more
		}
		events, err := a.API().History(cmd.Context(), q)
		if err != nil {
			return err
		}
		nothing := "No matching events.\n"
		if c, err := a.API().Cluster(cmd.Context()); err == nil && !c.Quorum {
			nothing = "No matching events are known on this node.\n"
			defer a.Note("%s has no quorum, and receives no events until quorum is restored: 'crm status' shows the current state", c.Self)
		}
		more := ""
		if limit > 0 && len(events) > limit {
			events, more = events[len(events)-limit:], moreEvents(cmd, limit)
		}
		if len(events) == 0 && (since != "" || q.Node != "" || q.Resource != "") {
			return a.Show(events, func() string { return nothing })
		}
		return a.Show(events, func() string { return eventsText(events) + more })
	}
}

// moreEvents says that older events were left out, and how to see them.
func moreEvents(cmd *cobra.Command, limit int) string {
	command := cmd.CommandPath()
	for _, name := range []string{"since", "node", "resource"} {
		if f := cmd.Flags().Lookup(name); f.Changed {
			value := f.Value.String()
			if strings.Contains(value, " ") {
				value = strconv.Quote(value)
			}
			command += " --" + name + " " + value
		}
	}
	return fmt.Sprintf("Showing the newest %d events. To see older events: %s --limit %d\n", limit, command, 4*limit)
}

func eventsText(events []history.Event) string {
	if len(events) == 0 {
		return "Nothing has happened yet.\n"
	}
	events = history.Condense(events)
	var rows [][]string
	for i := 0; i < len(events); {
		length, times := repeated(events[i:])
		for _, e := range events[i : i+length] {
			rows = append(rows, []string{console.Stamp(e.At), e.Teller(), e.Text()})
		}
		if i += length * times; times > 1 {
			text := "the same"
			if length > 1 {
				text = fmt.Sprintf("these %d lines", length)
			}
			rows = append(rows, []string{console.Stamp(events[i-1].At), "", fmt.Sprintf("… %s, %s more", text, plain.Count(times-1, "time"))})
		}
	}
	return console.Table(rows)
}

// repeated finds how often the first events come again at once: a service that crashes,
// for instance, fails, stops and starts. length is the number of events in one round.
func repeated(events []history.Event) (length, times int) {
	const longest, fewest = 12, 3
	for n := 1; n <= longest; n++ {
		i := n
		for i < len(events) && events[i].Alike(events[i-n]) {
			i++
		}
		if i/n >= fewest {
			return n, i / n
		}
	}
	return 1, 1
}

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
		if sleep.For(ctx, reconnectPause) != nil {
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
