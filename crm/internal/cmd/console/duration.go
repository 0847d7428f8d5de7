package console

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/node/nodelog"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// WaitTime is a duration that also takes a plain number of seconds.
type WaitTime time.Duration

// String implements pflag.Value.
func (w *WaitTime) String() string {
	if *w == 0 {
		return ""
	}
	return time.Duration(*w).String()
}

// Type implements pflag.Value.
func (w *WaitTime) Type() string { return "timeout" }

// Set implements pflag.Value.
func (w *WaitTime) Set(text string) error {
	if text == "forever" {
		*w = 0
		return nil
	}
	d, err := ParseDuration(text)
	if err != nil || d <= 0 {
		return fmt.Errorf("expected a duration such as 90s, not %q", text)
	}
	*w = WaitTime(d)
	return nil
}

// inDays is the part of a duration that the configuration does not need: "2d", "1d12h", "P30D".
var inDays = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?i)^p?([0-9]+) *(?:days?|d)(?:t| *)(.*)$`) })

// ParseDuration reads every duration of a command line: "10" (seconds), "90s", "2h", "1d12h",
// "PT5M".
func ParseDuration(text string) (time.Duration, error) {
	var days time.Duration
	rest := strings.TrimSpace(text)
	if m := inDays().FindStringSubmatch(rest); m != nil {
		n, err := strconv.Atoi(m[1])
		if err != nil || n > 3650 {
			return 0, fmt.Errorf("%q is longer than ten years", text)
		}
		if days, rest = time.Duration(n)*24*time.Hour, m[2]; rest == "" {
			return days, nil
		}
	}
	d, err := fencing.ParseDuration(rest)
	if err != nil {
		return 0, fmt.Errorf("%q is not a duration such as 90s, 2h, 1d or PT5M", text)
	}
	return days + d, nil
}

// Duration is a flag that says how long.
type Duration time.Duration

// String implements pflag.Value.
func (d *Duration) String() string { return time.Duration(*d).String() }

// Type implements pflag.Value.
func (d *Duration) Type() string { return "duration" }

// Set implements pflag.Value.
func (d *Duration) Set(text string) error {
	length, err := ParseDuration(text)
	if err == nil {
		*d = Duration(length)
	}
	return err
}

// ParseSince reads how long ago something was, or when.
func ParseSince(text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	if d, err := ParseDuration(text); err == nil {
		return now.Add(-d), nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02 15:04:05", "2006-01-02 15:04:05 MST", "2006-01-02 15:04", "2006-01-02T15:04", "2006-01-02"} {
		if at, err := time.Parse(layout, text); err == nil {
			return at, nil
		}
	}
	for _, layout := range []string{"15:04:05", "15:04"} { // the last time that a clock showed this
		if clock, err := time.Parse(layout, text); err == nil {
			at := now.UTC().Truncate(24 * time.Hour).Add(clock.Sub(clock.Truncate(24 * time.Hour)))
			if at.After(now) {
				at = at.Add(-24 * time.Hour)
			}
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("%q is neither a duration such as 3h or 2d nor a time such as 22:00 or \"2026-03-01 22:00\"", text)
}

// PeriodFlags gives a command --since and --until, with the letters that crmsh's report has for them.
func PeriodFlags(cmd *cobra.Command, since string) func() (nodelog.Period, error) {
	var until string
	cmd.Flags().StringVarP(&since, "since", "f", since, "start of the period, as an age or a time in UTC: 3h, 2d, 22:00, \"2026-03-01 22:00\"")
	cmd.Flags().StringVarP(&until, "until", "t", "", "end of the period, in the same format as --since")
	return func() (p nodelog.Period, err error) {
		now := time.Now()
		if p.Since, err = ParseSince(since, now); err != nil {
			return p, exit.Errorf(exit.Usage, "--since: %v", err)
		}
		if p.Until, err = ParseSince(until, now); err != nil {
			return p, exit.Errorf(exit.Usage, "--until: %v", err)
		}
		if !p.Until.IsZero() && p.Until.Before(p.Since) {
			return p, exit.Errorf(exit.Usage, "the period ends at %s, before it begins at %s: specify an earlier start with --since", Stamp(p.Until), Stamp(p.Since))
		}
		return p, nil
	}
}

// WithWaitLimit returns a context that ends after the time that --wait specifies, if there is one.
func (a *App) WithWaitLimit(ctx context.Context) (context.Context, context.CancelFunc) {
	if a.Wait <= 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, time.Duration(a.Wait))
}

// Meanwhile calls tell after each pause while a command waits. stop ends that, and returns after the last call.
func Meanwhile(ctx context.Context, pause time.Duration, tell func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for sleep.For(ctx, pause) == nil {
			tell(ctx)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}
