package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/holdfast-ha/holdfast/bench/internal/loopback"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const nodes = 3

type options struct {
	crm, before  string
	settle, idle time.Duration
	runs         int
}

// figures are those of one program. Those of the daemon are the mean of the leader and its followers.
type figures struct{ statusMS, percent, wakeUps, ownMiB float64 }

func main() {
	var o options
	flag.StringVar(&o.crm, "crm", "bin/crm", "the binary to measure")
	flag.StringVar(&o.before, "before", "", "the binary of the earlier release")
	flag.DurationVar(&o.settle, "settle", 30*time.Second, "warm-up time of the clusters before the measurement starts")
	flag.DurationVar(&o.idle, "idle", 3*time.Minute, "duration of the idle measurement; Go collects garbage at least every two minutes")
	flag.IntVar(&o.runs, "runs", 101, "number of runs of crm status; the median is reported")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, o); err != nil {
		fmt.Fprintln(os.Stderr, "light:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options) error {
	if o.before == "" || o.runs < 1 || o.idle < time.Second {
		return errors.New("specify the earlier release with -before; -runs must be at least 1, and -idle at least 1s")
	}
	dir, err := os.MkdirTemp("", "light-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	clusters := []*loopback.Cluster{{CRM: o.before, Dir: filepath.Join(dir, "before")}, {CRM: o.crm, Dir: filepath.Join(dir, "now")}}
	for _, c := range clusters {
		defer c.Kill()
		if err := c.Form(ctx, nodes); err != nil {
			return err
		}
		if err := c.Await(ctx, 0, fmt.Sprint(nodes, " voters")); err != nil {
			return err
		}
	}
	if err := sleep.For(ctx, o.settle); err != nil {
		return err
	}
	all := make([]figures, len(clusters))
	if err := measureIdle(ctx, clusters, int(o.idle/time.Second), all); err != nil {
		return err
	}
	if err := measureStatus(ctx, clusters, o.runs, all); err != nil {
		return err
	}
	return report(all[0], all[1])
}

// measureIdle looks once a second, because the memory rises and falls with the collector.
func measureIdle(ctx context.Context, clusters []*loopback.Cluster, seconds int, into []figures) error {
	first, began := make([]usage, len(clusters)), time.Now()
	for look := range seconds + 1 {
		for i, c := range clusters {
			u, err := usageOf(c)
			if err != nil {
				return err
			}
			if look == 0 {
				first[i] = u
				continue
			}
			daemonSeconds := nodes * time.Since(began).Seconds()
			into[i].percent = 100 * (u.cpu - first[i].cpu).Seconds() / daemonSeconds
			into[i].wakeUps = (float64(u.wakeUps) - float64(first[i].wakeUps)) / daemonSeconds
			into[i].ownMiB += float64(u.own) / (1 << 20) / float64(nodes*seconds)
		}
		if err := sleep.For(ctx, time.Second); err != nil {
			return err
		}
	}
	return nil
}

func measureStatus(ctx context.Context, clusters []*loopback.Cluster, runs int, into []figures) error {
	times := make([][]time.Duration, len(clusters))
	for range runs {
		for i, c := range clusters {
			cmd := c.Command(ctx, 0, "status")
			if err := cmd.Run(); err != nil {
				return fmt.Errorf("%s status: %w", c.CRM, err)
			}
			times[i] = append(times[i], cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime())
		}
	}
	for i, list := range times {
		slices.Sort(list)
		into[i].statusMS = 1000 * list[runs/2].Seconds()
	}
	return nil
}

func report(before, now figures) error {
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "\tbefore\tnow\tratio")
	row := func(what string, before, now float64) {
		fmt.Fprintf(w, "%s\t%.2f\t%.2f\t%.2f\n", what, before, now, now/before)
	}
	row("crm status, ms of CPU time", before.statusMS, now.statusMS)
	row("idle daemon, % of a core", before.percent, now.percent)
	row("idle daemon, wake-ups a second", before.wakeUps, now.wakeUps)
	row("idle daemon, private MiB", before.ownMiB, now.ownMiB)
	return w.Flush()
}
