package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/bench/internal/loopback"
)

// voters is the number of voters in a cluster that has enough nodes.
const voters = 7

func main() {
	crm := flag.String("crm", "bin/crm", "the binary to measure")
	sizes := flag.String("sizes", "8,16,32", "numbers of nodes")
	dir := flag.String("dir", "/dev/shm", "directory for the daemons' files; on one disk they would wait for each other")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	defer stop()
	if err := run(ctx, *crm, *sizes, *dir); err != nil {
		fmt.Fprintln(os.Stderr, "scale:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, crm, list, parent string) error {
	var sizes []int
	for word := range strings.SplitSeq(list, ",") {
		size, err := strconv.Atoi(word)
		if err != nil || size < voters {
			return fmt.Errorf("invalid size %q: specify at least %d nodes", word, voters)
		}
		sizes = append(sizes, size)
	}
	if os.Geteuid() != 0 {
		return errors.New("root is required to give each daemon its own /proc")
	}
	fmt.Println("| Nodes | Step | Entries | Messages | Sent | CPU time | Elapsed | Notes |\n|---|---|---|---|---|---|---|---|")
	for _, size := range sizes {
		dir, err := os.MkdirTemp(parent, "scale-")
		if err != nil {
			return err
		}
		b := bench{Cluster: &loopback.Cluster{CRM: crm, Dir: dir, Isolated: true}, size: size}
		err = b.measure(ctx)
		b.Kill()
		if err != nil && ctx.Err() == nil {
			return fmt.Errorf("%d nodes (the logs are in %s): %w", size, dir, err)
		}
		if err := errors.Join(ctx.Err(), os.RemoveAll(dir)); err != nil {
			return err
		}
	}
	return nil
}
