package cli

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/internal/screen"
)

// watchStatus shows the status again on each change: on a terminal in the place of the former
// one, else below it.
func watchStatus(ctx context.Context, a *App, v *statusView) error {
	in, _ := a.In.(*os.File)
	out, _ := a.Out.(*os.File)
	if a.Output == JSON || !a.Interactive || !a.Terminal || os.Getenv("TERM") == "dumb" || in == nil || out == nil {
		return eachState(ctx, a, func(st *api.Status) error {
			if a.Output == JSON {
				return a.printLine(st)
			}
			text, err := statusText(st, v, a.Color)
			if err != nil {
				return err
			}
			return a.print("%s\n", text)
		})
	}
	first, err := a.API().Status(ctx) // an error is shown below the command line
	if err != nil {
		return err
	}
	s, err := screen.Open(in, out)
	if err != nil {
		return fmt.Errorf("show the status on this terminal: %w", err)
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
			s.Show(fmt.Sprintf("%s: %v\n\nThis was the last state:\n\n%s", stamp(time.Now()), err, text))
			pause(ctx)
		}
	}
	return err
}

// eachState calls tell with each new state, until ctx is over or the daemon stays away.
func eachState(ctx context.Context, a *App, tell func(*api.Status) error) error {
	index := uint64(0)
	for ctx.Err() == nil {
		err := a.API().Watch(ctx, index, func(st *api.Status) error {
			index = st.Index
			return tell(st)
		})
		if err != nil {
			return err
		}
		pause(ctx) // the daemon ended; it may come back
	}
	return nil
}

func pause(ctx context.Context) {
	select {
	case <-time.After(time.Second):
	case <-ctx.Done():
	}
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
	fmt.Fprintf(&b, "%s: %s   %s\n", st.Cluster.Name, health, stamp(st.Time))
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
