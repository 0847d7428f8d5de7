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
	"time"

	"github.com/holdfast-ha/holdfast/bench/internal/results"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

var setups = []setup{
	{"keepalived", "advert_int 1 (default)", 3, 0, keepalived{"1"}},
	{"holdfast", "defaults", 3, 0, holdfast{}},
	{"holdfast-slow", "defaults, device takes 5 s", 3, slowDevice, holdfast{}},
	{"keepalived-pair", "advert_int 1 (default)", 2, 0, keepalived{"1"}},
	{"holdfast-pair", "defaults", 2, 0, holdfast{}},
	{"holdfast-pair-plain", "defaults, no device", 2, 0, holdfast{plain: true}},
	{"holdfast-pair-declared", "fence-time 250 ms", 2, 0, holdfast{fenceTime: "250ms"}},
	{"holdfast-pair-slow", "fence-time 5 s, device takes 5 s", 2, slowDevice, holdfast{fenceTime: slowDevice.String()}},
	{"keepalived-fast", "advert_int 0.1", 3, 0, keepalived{"0.1"}},
	{"holdfast-fast", "failure-timeout 200 ms", 3, 0, holdfast{settings: quick}},
	{"holdfast-fast-unfenced", "failure-timeout 200 ms, no fencing", 3, 0, holdfast{settings: quick, unfenced: true}},
}

// usualSetups are those with the default detection times.
const usualSetups = "keepalived,holdfast,holdfast-slow,keepalived-pair,holdfast-pair,holdfast-pair-plain,holdfast-pair-declared,holdfast-pair-slow"

const slowDevice = 5 * time.Second

const quick = `failure-timeout = "200ms"`

func main() {
	crm := flag.String("crm", "bin/crm", "the binary to measure")
	names := flag.String("setups", usualSetups, "the setups to measure, separated by commas; empty for all")
	rounds := flag.Int("rounds", 5, "number of rounds for each setup")
	planned := flag.Int("planned", 5, "number of rounds in which a planned move and a stop precede the power cut")
	limit := flag.Duration("for", 0, "begin no further measurement after this time; 0 means no limit")
	var l load
	flag.BoolVar(&l.waiting, "waiting", false, "report the time until 100 waiting clients have an error, instead of the outage; 10 s means never")
	flag.IntVar(&l.idle, "idle", 0, "number of idle connections during each event")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, *crm, *names, *rounds, *planned, *limit, l); err != nil {
		fmt.Fprintln(os.Stderr, "address:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, crm, names string, rounds, planned int, limit time.Duration, l load) error {
	began := time.Now()
	chosen, err := choose(names)
	if err != nil {
		return err
	}
	if reasons := hosts.Missing(true); len(reasons) > 0 {
		return errors.New(strings.Join(reasons, "; "))
	}
	files, keepalivedVersion, err := programs(ctx, crm)
	if err != nil {
		return err
	}
	all := outages{}
	var failed error // of turns; the others go on
	for round := 1; round <= rounds; round++ {
		for _, s := range chosen {
			turns := [][]event{{killed}, {hung}}
			if round <= planned {
				turns[0] = []event{moved, stopped, killed}
			}
			if l != (load{}) {
				turns = [][]event{{moved, killed}}
			}
			for _, happen := range turns {
				if ctx.Err() != nil || limit > 0 && time.Since(began) > limit {
					break
				}
				err := s.turn(ctx, files, l, happen, round%2 == 1, func(e event, outage time.Duration) {
					fmt.Fprintf(os.Stderr, "round %d, %s, %s: %v\n", round, s.name, e, outage.Round(time.Millisecond))
					all[trial{s.name, e}] = append(all[trial{s.name, e}], outage)
				})
				if err != nil {
					failed = errors.Join(failed, fmt.Errorf("round %d, %s: %w", round, s.name, err))
				}
			}
		}
	}
	return errors.Join(failed, all.report(os.Stdout, chosen, keepalivedVersion))
}

func choose(names string) (chosen []setup, err error) {
	if names == "" {
		return setups, nil
	}
	known := lists.Map(setups, func(s setup) string { return s.name })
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

// report prints the outages in seconds, with a column for each event that was measured.
func (o outages) report(to io.Writer, chosen []setup, keepalivedVersion string) error {
	measured := lists.Filter(events, func(e event) bool {
		return slices.ContainsFunc(chosen, func(s setup) bool { return len(o[trial{s.name, e}]) > 0 })
	})
	titles := lists.Map(measured, func(e event) string { return fmt.Sprintf("Seconds after a %s", e) })
	rows := [][]string{slices.Concat([]string{"Manager", "Nodes", "Settings"}, titles, []string{"Samples"})}
	for _, s := range chosen {
		row := []string{"Holdfast", fmt.Sprint(s.nodes), s.settings}
		if _, is := s.manager.(keepalived); is {
			row[0] = "keepalived " + keepalivedVersion
		}
		var counts []string
		for _, e := range measured {
			samples := results.In(time.Second, o[trial{s.name, e}])
			row, counts = append(row, results.Spread(samples, 3)), append(counts, fmt.Sprint(len(samples)))
		}
		if len(slices.Compact(slices.Clone(counts))) == 1 {
			counts = counts[:1]
		}
		rows = append(rows, append(row, strings.Join(counts, ", ")))
	}
	return results.Table(to, rows)
}
