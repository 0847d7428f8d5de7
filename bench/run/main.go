// Run benchmarks parallel command execution with "crm run" against ClusterShell's clush over established SSH
// connections. All nodes are processes on loopback. It needs root, clustershell and openssh-server.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"
)

// mostRatio is the target.
const mostRatio = 0.3

func main() {
	crm := flag.String("crm", "bin/crm", "the binary to measure")
	dir := flag.String("dir", "/var/tmp", "directory on disk for the data of three nodes")
	rounds := flag.Int("rounds", 21, "number of rounds for each program")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := besideClush(ctx, *crm, *dir, *rounds)
	if stop(); err != nil {
		fmt.Fprintln(os.Stderr, "run:", err)
		os.Exit(1)
	}
}

func besideClush(ctx context.Context, crm, parent string, rounds int) error {
	b, err := newBed(ctx, crm, parent, 3)
	defer b.close()
	if err != nil {
		return err
	}
	clush, err := b.startSSH(3)
	if err != nil {
		return err
	}
	times, err := b.measure(rounds, b.crmRun(), clush)
	if err != nil {
		return err
	}
	ratio := median(times[0]).Seconds() / median(times[1]).Seconds()
	fmt.Printf("true on 3 nodes: crm run %s, clush %s: ratio %.2f\n", spread(times[0]), spread(times[1]), ratio)
	if ratio > mostRatio {
		return fmt.Errorf("the target ratio is %v", mostRatio)
	}
	return nil
}

// measure lets the commands take turns, and returns the sorted times of each. A first round warms up.
func (b *bed) measure(rounds int, commands ...[]string) ([][]time.Duration, error) {
	times := make([][]time.Duration, len(commands))
	for round := range max(rounds, 1) + 1 {
		for i, words := range commands {
			began := time.Now()
			if _, err := b.run(words...); err != nil {
				return nil, err
			}
			if round > 0 {
				times[i] = append(times[i], time.Since(began).Round(100*time.Microsecond))
				slices.Sort(times[i])
			}
		}
	}
	return times, nil
}

func median(sorted []time.Duration) time.Duration { return sorted[len(sorted)/2] }

func spread(sorted []time.Duration) string {
	return fmt.Sprintf("%v (%v to %v)", median(sorted), sorted[0], sorted[len(sorted)-1])
}
