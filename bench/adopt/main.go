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

	"github.com/holdfast-ha/holdfast/bench/internal/diskcopy"
)

var packages = []diskcopy.Package{
	{Name: "pacemaker", Program: "/usr/sbin/pacemakerd"},
	{Name: "pacemaker-cli-utils", Program: "/usr/sbin/crm_resource"},
	{Name: "corosync", Program: "/usr/sbin/corosync"},
	{Name: "resource-agents", Program: "/usr/lib/ocf/resource.d/heartbeat/IPaddr2"},
	{Name: "kmod", Program: "/sbin/modprobe"}, // the Filesystem agent requires it
	{Name: "nginx-light", Program: "/usr/sbin/nginx"},
	{Name: "redis-server", Program: "/usr/bin/redis-server"},
}

var stories = map[string]func(context.Context, *bed) error{
	"plain": plain, "interrupted": interrupted, "undone": undone, "canceled": canceled, "protected": protected, "pair": pair,
}

func main() {
	crm := flag.String("crm", "bin/crm", "the binary to test")
	chosen := flag.String("stories", "plain,canceled,interrupted,undone,protected", "scenarios to run in sequence on the same hosts; or pair, for two nodes")
	place := flag.String("keep", "", "directory that caches the installed packages between runs (default: in memory)")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, *crm, *place, strings.Split(*chosen, ",")); err != nil {
		fmt.Fprintln(os.Stderr, "adopt:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, crm, place string, chosen []string) error {
	for _, name := range chosen {
		if stories[name] == nil {
			return fmt.Errorf("unknown scenario %q: use plain, canceled, interrupted, undone, protected or pair", name)
		}
	}
	if err := diskcopy.Prepare(ctx, place, crm, packages); err != nil {
		return err
	}
	nodes := 3
	if slices.Contains(chosen, "pair") {
		nodes = 2
	}
	b, err := newBed(ctx, nodes)
	if err != nil {
		return err
	}
	defer b.lab.Close()
	if err := b.start(ctx); err != nil {
		return errors.Join(err, b.diagnose(ctx))
	}
	for _, name := range chosen {
		fmt.Println("===", name)
		if name == "protected" {
			err = protected(ctx, b)
		} else {
			err = b.watch(ctx, stories[name])
		}
		if err != nil {
			return errors.Join(fmt.Errorf("%s: %w", name, err), b.diagnose(ctx))
		}
	}
	return nil
}
