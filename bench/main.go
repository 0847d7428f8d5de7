package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"
)

// now is the time of each decision: equal runs do equal work.
var now = time.Date(2026, 7, 1, 0, 0, 0, 0, time.UTC)

type options struct {
	crm, reference, shapes, states, sizes, output string
	runs                                          int
	limit                                         time.Duration
	quick                                         bool
	decide                                        string
}

func main() {
	var o options
	flag.StringVar(&o.crm, "crm", "bin/crm", "the binary to measure")
	flag.StringVar(&o.reference, "reference", "crm_simulate", "Pacemaker's simulator, \"\" for none")
	flag.StringVar(&o.shapes, "shapes", "prim,group,chain,clone,util", "shapes of clusters")
	flag.StringVar(&o.states, "states", "fresh,failed", "cluster states to measure; steady is also available")
	flag.StringVar(&o.sizes, "sizes", "3x100,3x1000,16x1000,16x5000", "nodes x resources")
	flag.IntVar(&o.runs, "runs", 3, "number of runs of each command; the median is reported, and a slow command runs once")
	flag.DurationVar(&o.limit, "limit", 20*time.Second, "CPU time limit for the reference simulator")
	flag.BoolVar(&o.quick, "quick", false, "small clusters only: the same as -sizes 3x100,3x1000 -runs 1")
	flag.StringVar(&o.output, "o", "text", "text or json")
	flag.StringVar(&o.decide, "decide", "", "measure only policy.Decide, on this CIB, and print JSON")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	err := run(ctx, o)
	if errors.Is(err, context.Canceled) {
		fmt.Fprintln(os.Stderr, "interrupted")
		os.Exit(130)
	} else if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options) error {
	if o.decide != "" {
		return measureDecide(o.decide, os.Stdout)
	}
	if o.quick {
		o.sizes, o.runs = "3x100,3x1000", 1
	}
	clusters, err := o.clusters()
	if err != nil {
		return err
	}
	b := &bench{crm: o.crm, runs: max(1, o.runs), limit: o.limit}
	if o.reference != "" {
		if b.reference, err = exec.LookPath(o.reference); err != nil {
			fmt.Fprintf(os.Stderr, "%s is not installed (Debian package pacemaker-cli-utils): measuring only Holdfast\n", o.reference)
		}
	}
	if b.dir, err = os.MkdirTemp("", "holdfast-bench-"); err != nil {
		return err
	}
	defer os.RemoveAll(b.dir)

	var rows []row
	for i, c := range clusters {
		fmt.Fprintf(os.Stderr, "%d of %d: %s\n", i+1, len(clusters), c)
		r, err := b.measure(ctx, c)
		if err != nil {
			if len(rows) > 0 { // what was measured is worth having
				err = errors.Join(err, printRows(os.Stdout, rows, o.output))
			}
			return fmt.Errorf("%s: %w", c, err)
		}
		rows = append(rows, r)
	}
	return printRows(os.Stdout, rows, o.output)
}

// clusters lists what was chosen, by shape, then state, then size.
func (o options) clusters() ([]cluster, error) {
	if o.output != "text" && o.output != "json" {
		return nil, fmt.Errorf("-o %s: specify text or json", o.output)
	}
	var all []cluster
	for shape := range strings.SplitSeq(o.shapes, ",") {
		if shapes[shape] == "" {
			return nil, fmt.Errorf("unknown shape %q: use one of %s", shape, strings.Join(slices.Sorted(maps.Keys(shapes)), ", "))
		}
		for state := range strings.SplitSeq(o.states, ",") {
			if states[state] == "" {
				return nil, fmt.Errorf("unknown state %q: use one of %s", state, strings.Join(slices.Sorted(maps.Keys(states)), ", "))
			}
			for size := range strings.SplitSeq(o.sizes, ",") {
				c := cluster{Shape: shape, State: state}
				if n, err := fmt.Sscanf(size, "%dx%d", &c.Nodes, &c.Resources); n != 2 || err != nil || c.Nodes < 2 || c.Resources < 1 {
					return nil, fmt.Errorf("size %q: write NODESxRESOURCES, with at least two nodes", size)
				}
				all = append(all, c)
			}
		}
	}
	return all, nil
}
