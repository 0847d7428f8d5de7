package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
)

var setups = []setup{
	{"keepalived", "advert_int 1 (default)", keepalived{"1"}},
	{"keepalived-fast", "advert_int 0.1", keepalived{"0.1"}},
	{"holdfast", "failure-timeout 2 s (default), fencing", holdfast{"", true}},
	{"holdfast-fast", "failure-timeout 200 ms, fencing", holdfast{quick, true}},
	{"holdfast-fast-unfenced", "failure-timeout 200 ms, no fencing", holdfast{quick, false}},
}

const quick = `failure-timeout = "200ms"`

func main() {
	crm := flag.String("crm", "bin/crm", "the binary to measure")
	names := flag.String("setups", "", "the setups to measure, separated by commas (default: all)")
	rounds := flag.Int("rounds", 5, "number of rounds for each setup")
	planned := flag.Int("planned", 5, "number of rounds in which a planned move and a stop precede the power cut")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, *crm, *names, *rounds, *planned); err != nil {
		fmt.Fprintln(os.Stderr, "address:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, crm, names string, rounds, planned int) error {
	chosen, err := choose(names)
	if err != nil {
		return err
	}
	if reasons := hosts.Missing(true); len(reasons) > 0 {
		return errors.New(strings.Join(reasons, "; "))
	}
	files, err := programs(ctx, crm)
	if err != nil {
		return err
	}
	all := outages{}
	var failed error // of turns; the others go on
	for round := 1; round <= rounds; round++ {
		for _, s := range chosen {
			if ctx.Err() != nil {
				break
			}
			happen := events
			if round > planned {
				happen = []event{killed}
			}
			err := s.turn(ctx, files, happen, round%2 == 1, func(e event, outage time.Duration) {
				fmt.Fprintf(os.Stderr, "round %d, %s, %s: %v\n", round, s.name, e, outage.Round(time.Millisecond))
				all[trial{s.name, e}] = append(all[trial{s.name, e}], outage)
			})
			if err != nil {
				failed = errors.Join(failed, fmt.Errorf("round %d, %s: %w", round, s.name, err))
			}
		}
	}
	return errors.Join(failed, all.report(os.Stdout, chosen))
}

func choose(names string) (chosen []setup, err error) {
	if names == "" {
		return setups, nil
	}
	var known []string
	for _, s := range setups {
		known = append(known, s.name)
	}
	for name := range strings.SplitSeq(names, ",") {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("-setups: %q is not one of %s", name, strings.Join(known, ", "))
		}
		chosen = append(chosen, setups[slices.Index(known, name)])
	}
	return chosen, nil
}

// trial is one event under one setup.
type trial struct {
	setup string
	event event
}

type outages map[trial][]time.Duration

// report prints the outages in milliseconds: the median, and the range.
func (o outages) report(to io.Writer, chosen []setup) error {
	w := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	fmt.Fprint(w, "outage in ms\t")
	for _, e := range events {
		fmt.Fprint(w, "\t", e)
	}
	for _, s := range chosen {
		fmt.Fprintf(w, "\n%s\t%s", s.name, s.settings)
		for _, e := range events {
			d := slices.Sorted(slices.Values(o[trial{s.name, e}]))
			if n := len(d); n == 0 {
				fmt.Fprint(w, "\t-")
			} else {
				fmt.Fprintf(w, "\t%d (%d to %d, n=%d)", ((d[(n-1)/2] + d[n/2]) / 2).Milliseconds(), d[0].Milliseconds(), d[n-1].Milliseconds(), n)
			}
		}
	}
	fmt.Fprintln(w)
	return w.Flush()
}
