package inspect

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/node/nodelog"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/transitions"
)

// logMargin is how much of the logs is shown before and after a transition.
const logMargin = 5 * time.Second

func newHistoryTransitions(app *console.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "transitions",
		Aliases: []string{"peinputs"},
		Short:   "List cluster transitions, with the cause and action count of each",
		Long: `List cluster transitions. A transition consists of a triggering event (a change, a failure, or
a node joining or leaving) and the actions that the cluster took before the next such event.
Transition numbers are the same on every node.`,
		Example: "  crm history transitions\n  crm history transitions --since 7d",
		Args:    console.NoArguments,
	}
	period := console.PeriodFlags(cmd, "24h")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		p, err := period()
		if err != nil {
			return err
		}
		events, err := app.API().History(cmd.Context(), api.HistoryQuery{})
		if err != nil {
			return err
		}
		list := transitionsIn(events, p)
		return app.Show(list, func() string { return transitionsText(list) })
	}
	return cmd
}

// transitionsIn needs the whole history: a number must not depend on where a period begins.
func transitionsIn(events []history.Event, p nodelog.Period) []transitions.Transition {
	return slices.DeleteFunc(transitions.Of(events), func(t transitions.Transition) bool { return !p.Has(t.Began()) && !p.Has(t.Ended()) })
}

func transitionsText(list []transitions.Transition) string {
	if len(list) == 0 {
		return "The cluster took no actions in that period.\n"
	}
	rows := [][]string{{"NUMBER", "BEGAN", "TOOK", "ACTIONS", "AFTER"}}
	for _, t := range list {
		actions, cause := strconv.Itoa(len(t.Actions)), t.Actions[0].Why
		if slices.ContainsFunc(t.Actions, func(e history.Event) bool { return e.Failed }) {
			actions += ", with failures"
		}
		if len(t.Causes) > 0 {
			cause = t.Causes[len(t.Causes)-1].What
		}
		rows = append(rows, []string{strconv.FormatUint(t.Number, 10), console.Stamp(t.Began()), console.Seconds(t.Ended().Sub(t.Began()).Milliseconds()), actions, cause})
	}
	return console.Table(rows)
}

func newHistoryTransition(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "transition [log] [NUMBER|-N]",
		Aliases: []string{"latest"},
		Short:   "Show one transition: its cause, its actions and their reasons",
		Long: `Show one transition: its cause, any configuration changes, and the resulting actions with
their reasons. The default is the latest transition; -1 selects the transition before it.
With "log", show the daemon logs of all nodes for the duration of the transition.`,
		Example:            "  crm history transition\n  crm history transition 1183\n  crm history transition log 1183",
		DisableFlagParsing: true, // -1 is a number
		RunE: func(cmd *cobra.Command, args []string) error {
			words, help, err := console.TakeGlobalFlags(cmd, args)
			if err != nil {
				return err
			} else if help {
				return cmd.Help()
			}
			logs := len(words) > 0 && words[0] == "log"
			if logs {
				words = words[1:]
			}
			number, err := strconv.ParseInt(append(words, "0")[0], 10, 64)
			if err != nil || len(words) > 1 {
				return console.WrongWords(cmd)
			}
			return showTransition(cmd.Context(), app, number, logs)
		},
	}
}

func showTransition(ctx context.Context, a *console.App, number int64, logs bool) error {
	events, err := a.API().History(ctx, api.HistoryQuery{})
	if err != nil {
		return err
	}
	list := transitions.Of(events)
	i := len(list) - 1 + int(number)
	if number > 0 {
		i = slices.IndexFunc(list, func(t transitions.Transition) bool { return t.Number == uint64(number) })
	}
	if i < 0 {
		return exit.Errorf(exit.NoSuchObject, "there is no such transition: see 'crm history transitions'")
	}
	t := list[i]
	if logs {
		return showLogs(ctx, a, api.ReportQuery{Period: nodelog.Period{Since: t.Began().Add(-logMargin), Until: t.Ended().Add(logMargin)}})
	}
	changes, err := changesIn(ctx, a, t)
	if err != nil {
		return err
	}
	return a.Show(struct {
		transitions.Transition
		Changes []config.Change `json:"changes,omitempty"`
	}{t, changes}, func() string {
		return strings.TrimRight(fmt.Sprintf("Transition %d\n%s\n%s", t.Number, eventsText(t.Events()), config.DiffText(changes)), "\n") + "\n"
	})
}

// changesIn is what the causes of a transition changed in the configuration.
func changesIn(ctx context.Context, a *console.App, t transitions.Transition) ([]config.Change, error) {
	if len(t.Causes) == 0 || t.Causes[0].Index == 0 {
		return nil, nil
	}
	if me, err := a.API().Whoami(ctx); err == nil && !me.Has(api.RoleConfigure) {
		return nil, nil // the text of a configuration may hold passwords
	}
	after := t.Causes[0].Place
	after.Index--
	events, err := a.API().History(ctx, api.HistoryQuery{After: after, Until: t.Causes[len(t.Causes)-1].Place, Versions: true})
	events = slices.DeleteFunc(events, func(e history.Event) bool { return e.Version == nil })
	if err != nil || len(events) == 0 {
		return nil, err
	}
	before := &api.Configuration{}
	if n := events[0].Version.Version - 1; n > 0 {
		if before, err = a.API().Version(ctx, n); exit.CodeOf(err) == exit.NoSuchObject {
			return nil, nil // it is not kept any more
		} else if err != nil {
			return nil, err
		}
	}
	return config.Diff(decodeQuietly(before), decodeQuietly(&api.Configuration{Documents: events[len(events)-1].Version.Documents})), nil
}

// newHistoryOf is "history resource" or "history node".
func newHistoryOf(app *console.App, kind string, complete console.Completer) *cobra.Command {
	cmd := &cobra.Command{
		Use:               kind + " NAME…",
		Short:             "List the events of the specified " + kind + "s",
		Example:           "  crm history " + kind + " " + map[string]string{"node": "n1", "resource": "web db"}[kind] + " --since 3h",
		Args:              console.Takes(1, -1, "a "+kind),
		ValidArgsFunction: complete,
	}
	period := console.PeriodFlags(cmd, "24h")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		p, err := period()
		if err != nil {
			return err
		}
		events := []history.Event{}
		for _, name := range args {
			q := api.HistoryQuery{Since: p.Since, Resource: name}
			if kind == "node" {
				q.Node, q.Resource = name, ""
			}
			more, err := app.API().History(cmd.Context(), q)
			if err != nil {
				return err
			}
			events = append(events, slices.DeleteFunc(more, func(e history.Event) bool { return !p.Has(e.At) })...)
		}
		slices.SortStableFunc(events, history.Event.Compare)
		events = slices.Compact(events) // of a group and of its member
		return app.Show(events, func() string {
			if len(events) == 0 {
				return "No matching events in that period. Use --since to search further back.\n"
			}
			return eventsText(events)
		})
	}
	return cmd
}
