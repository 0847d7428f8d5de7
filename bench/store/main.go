// Store measures the applications' store beside etcd. Each has three members on loopback and on
// one disk, and its clients talk to the leader. The systems take turns, and each figure is the
// median of the rounds.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
)

func main() {
	crm := flag.String("crm", "bin/crm", "the binary to measure")
	peers := flag.String("etcd", "etcd", "the servers to compare with, separated by commas")
	dir := flag.String("dir", "/var/tmp", "a folder on the disk to use")
	rounds := flag.Int("rounds", 3, "turns of each system")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, *crm, strings.Split(*peers, ","), *dir, *rounds)
	if stop(); err != nil {
		fmt.Fprintln(os.Stderr, "store:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, crm string, peers []string, parent string, rounds int) error {
	var all []*cluster
	for i, program := range append([]string{crm}, peers...) {
		c, err := newCluster(ctx, program, parent)
		if err != nil {
			return err
		}
		defer c.close()
		start := c.startEtcd
		if i == 0 {
			start = c.startHoldfast
		}
		if err := start(ctx); err != nil {
			return fmt.Errorf("%s: %w", program, err)
		}
		all = append(all, c)
	}
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	for _, c := range all {
		fmt.Fprintf(table, "\t%s", c.name)
	}
	for _, m := range measures {
		fmt.Fprintln(os.Stderr, m.name)
		figures, err := m.inTurns(ctx, all, rounds)
		if err != nil {
			return err
		}
		fmt.Fprintf(table, "\n%s\t%.*f", m.name, m.digits, figures[0])
		for _, peer := range figures[1:] {
			fmt.Fprintf(table, "\t%.*f (Holdfast: %.2f times)", m.digits, peer, figures[0]/peer)
		}
	}
	fmt.Fprintln(table)
	return table.Flush()
}

// inTurns returns a figure for each cluster.
func (m measure) inTurns(ctx context.Context, all []*cluster, rounds int) (medians []float64, err error) {
	figures := make([][]float64, len(all))
	for round := 0; round < rounds && (round == 0 || !m.once); round++ {
		for i, c := range all {
			figure, err := m.take(ctx, c)
			if err != nil {
				return nil, fmt.Errorf("%s: %s: %w", c.name, m.name, err)
			}
			figures[i] = append(figures[i], figure)
		}
	}
	for _, own := range figures {
		medians = append(medians, median(own))
	}
	return medians, nil
}

func median(values []float64) float64 {
	slices.Sort(values)
	return values[len(values)/2]
}
