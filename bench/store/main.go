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
	peers := flag.String("etcd", "etcd", "the servers to compare with, separated by commas; empty: none")
	jars := flag.String("zookeeper", "/usr/share/java/zookeeper.jar", "class paths of the ZooKeeper servers to compare with, separated by commas; empty: none")
	only := flag.String("only", "", "run only the measurements whose name contains this text")
	dir := flag.String("dir", "/var/tmp", "directory on disk for the data")
	rounds := flag.Int("rounds", 3, "number of rounds for each system")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	o := options{*crm, *dir, *only, *rounds}
	err := o.compare(ctx, etcd, *peers)
	if err == nil {
		err = o.compare(ctx, zooKeeper, *jars)
	}
	if stop(); err != nil {
		fmt.Fprintln(os.Stderr, "store:", err)
		os.Exit(1)
	}
}

type options struct {
	crm, dir, only string
	rounds         int
}

// protocol is what one table compares.
type protocol struct {
	startPeer func(*cluster, context.Context) (leader string, err error)
	ownPort   int // of the first member's two addresses for clients
	connect   func(*cluster, string) error
	measures  []measure
}

func (o options) compare(ctx context.Context, p protocol, peers string) error {
	if peers == "" {
		return nil
	}
	var all []*cluster
	for i, program := range append([]string{o.crm}, strings.Split(peers, ",")...) {
		c, err := newCluster(ctx, program, o.dir)
		if err != nil {
			return err
		}
		defer c.close()
		address := c.addresses[members+p.ownPort]
		if i == 0 {
			err = c.startHoldfast(ctx)
		} else {
			address, err = p.startPeer(c, ctx)
		}
		if err == nil {
			err = p.connect(c, address)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", program, err)
		}
		all = append(all, c)
	}
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	for _, c := range all {
		fmt.Fprintf(table, "\t%s", c.name)
	}
	for _, m := range p.measures {
		if !strings.Contains(m.name, o.only) {
			continue
		}
		fmt.Fprintln(os.Stderr, m.name)
		figures, err := m.inTurns(ctx, all, o.rounds)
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
	first := -1 // it only warms up, which a JVM needs
	if m.once {
		first, rounds = 0, 1
	}
	for round := first; round < rounds; round++ {
		for i, c := range all {
			figure, err := m.take(ctx, c)
			if err != nil {
				return nil, fmt.Errorf("%s: %s: %w", c.name, m.name, err)
			}
			if round >= 0 {
				figures[i] = append(figures[i], figure)
			}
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
