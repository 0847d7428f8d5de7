package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/bench/internal/results"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

func main() {
	crm := flag.String("crm", "bin/crm", "the binary to measure")
	peers := flag.String("etcd", "etcd", "the servers to compare with, separated by commas; empty: none")
	jars := flag.String("zookeeper", "/usr/share/java/zookeeper.jar", "class paths of the ZooKeeper servers to compare with, separated by commas; empty: none")
	only := flag.String("only", "", "run only the measurements whose name begins with this text")
	dir := flag.String("dir", "/var/tmp", "directory on disk for the data")
	rounds := flag.Int("rounds", 5, "number of rounds for each system")
	followers := flag.Bool("followers", false, "also measure with clients that are connected to a follower")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	o := options{*crm, *dir, *only, *rounds, *followers}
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
	followers      bool
}

// protocol is what one table compares.
type protocol struct {
	startPeer func(*cluster, context.Context) (leader string, err error)
	ownPort   int // 0 for Holdfast's etcd port, 1 for its ZooKeeper port
	connect   func(*cluster, string) error
	requests  []measure // taken on the leader and on a follower
	others    []measure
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
		var leader string
		if i == 0 {
			leader, err = c.startHoldfast(ctx, p.ownPort)
		} else {
			leader, err = p.startPeer(c, ctx)
		}
		if err == nil {
			followers := lists.Filter(c.clientAddresses(), func(a string) bool { return a != leader })
			err = errors.Join(p.connect(c, leader), p.connect(c.follower, followers[0]))
		}
		if err != nil {
			return fmt.Errorf("%s: %w", program, err)
		}
		all = append(all, c)
	}
	measures := slices.Concat(p.requests, p.others)
	if o.followers {
		measures = slices.Concat(p.requests, lists.Map(p.requests, onFollower), p.others)
	}
	names := lists.Map(all, func(c *cluster) string { return c.name })
	rows := [][]string{slices.Concat([]string{"Measurement"}, names, []string{"99th percentiles in ms", "Samples"})}
	for _, m := range measures {
		if !strings.HasPrefix(m.name, o.only) {
			continue
		}
		fmt.Fprintln(os.Stderr, m.name)
		values, p99, err := m.inTurns(ctx, all, o.rounds)
		if err != nil {
			return err
		}
		rows = append(rows, m.row(values, p99))
	}
	return results.Table(os.Stdout, rows)
}

// inTurns returns the results of each cluster's rounds.
func (m measure) inTurns(ctx context.Context, all []*cluster, rounds int) (values, p99 [][]float64, err error) {
	values, p99 = make([][]float64, len(all)), make([][]float64, len(all))
	first := -1 // a warm-up round, which a JVM needs
	if m.once {
		first, rounds = 0, 1
	}
	for round := first; round < rounds; round++ {
		for i, c := range all {
			r, err := m.take(ctx, c)
			if err != nil {
				return nil, nil, fmt.Errorf("%s: %s: %w", c.name, m.name, err)
			}
			if round >= 0 {
				values[i], p99[i] = append(values[i], r.values...), append(p99[i], r.p99)
			}
		}
	}
	return values, p99, nil
}

// row has the median and the range of each cluster's values, and the medians of the rounds' 99th percentiles.
func (m measure) row(values, p99 [][]float64) []string {
	spreads := lists.Map(values, func(own []float64) string { return results.Spread(own, m.digits) })
	var tails []string
	if p99[0][0] > 0 {
		tails = lists.Map(p99, func(own []float64) string { return fmt.Sprintf("%.1f", results.Median(own)) })
	}
	return slices.Concat([]string{m.name}, spreads, []string{strings.Join(tails, ", "), fmt.Sprint(len(values[0]))})
}
