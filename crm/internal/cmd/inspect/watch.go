package inspect

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/screen"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// Watch is "crm watch".
func Watch(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "watch [WORD…]",
		Short: "Show the state of the cluster and refresh it on each change",
		Long: `Show the state of the cluster, problems first, and refresh it on each change. On a terminal the
display fills the screen, and the last line counts what does not fit. Keys: q or Ctrl-C quits;
arrows, space, b, g and G scroll as in less.

With -o json each state is one line. The keywords are those of 'crm status'.`,
		Example:           "  crm watch\n  crm -o json watch",
		ValidArgsFunction: completeStatus(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			v, err := newStatusView(args)
			if err != nil {
				return err
			}
			if len(v.names) > 0 || v.words["simple"] {
				return exit.Errorf(exit.Usage, "crm watch shows the whole cluster: it accepts only the keywords %v", mapkeys.Sorted(statusWords))
			}
			return watchStatus(cmd.Context(), app, v)
		},
	}
}

// watchStatus shows the status again on each change: on a terminal in the place of the former
// one, else below it.
func watchStatus(ctx context.Context, a *console.App, v *statusView) error {
	in, _ := a.In.(*os.File)
	out, _ := a.Out.(*os.File)
	if a.Output == console.JSON || !a.Interactive || !a.Terminal || os.Getenv("TERM") == "dumb" || in == nil || out == nil {
		return eachState(ctx, a, func(st *api.Status) error {
			if a.Output == console.JSON {
				return a.PrintLine(st)
			}
			text, err := statusText(st, v, a.Color)
			if err != nil {
				return err
			}
			return a.Print("%s\n", text)
		})
	}
	first, err := a.API().Status(ctx) // an error is shown below the command line
	if err != nil {
		return err
	}
	s, err := screen.Open(in, out)
	if err != nil {
		return fmt.Errorf("cannot show the status on this terminal: %w", err)
	}
	defer s.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-s.Done():
			cancel()
		case <-ctx.Done():
		}
	}()
	show := func(st *api.Status) error {
		text, err := watchText(st, v, a.Color)
		first = st
		s.Show(text)
		return err
	}
	for err = show(first); err == nil && ctx.Err() == nil; {
		if err := eachState(ctx, a, show); err != nil && ctx.Err() == nil {
			text, _ := watchText(first, v, a.Color)
			s.Show(fmt.Sprintf("%s: %v\n\nThis was the last state:\n\n%s", console.Stamp(time.Now()), err, text))
			_ = sleep.For(ctx, time.Second)
		}
	}
	return err
}

// eachState calls tell with each new state, until ctx is over or the daemon stays away.
func eachState(ctx context.Context, a *console.App, tell func(*api.Status) error) error {
	index := uint64(0)
	for ctx.Err() == nil {
		err := a.API().Watch(ctx, index, func(st *api.Status) error {
			index = st.Index
			return tell(st)
		})
		if err != nil {
			return err
		}
		_ = sleep.For(ctx, time.Second) // the daemon ended; it may come back
	}
	return nil
}

// watchText is a status for a screen on which not everything may have room: first how the
// cluster is and what is wrong, and then all else.
func watchText(st *api.Status, v *statusView, color bool) (string, error) {
	paint := map[api.Health]string{api.Warning: "\x1b[33m", api.Failed: "\x1b[31m"}[st.Health]
	health := string(st.Health)
	if color && paint != "" {
		health = paint + health + "\x1b[0m"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s   %s\n", st.Cluster.Name, health, console.Stamp(st.Time))
	reasons := slices.Clone(st.Reasons)
	if !st.Options.Fencing {
		reasons = append(reasons, "fencing is switched off: data is not protected")
	}
	if st.Options.StopAll {
		reasons = append(reasons, "the option stop-all-resources keeps everything stopped")
	}
	for _, reason := range reasons {
		b.WriteString("  * " + reason + "\n")
	}
	below := *v
	below.headed = true
	text, err := statusText(st, &below, color)
	return b.String() + "\n" + strings.TrimLeft(text, "\n"), err
}
