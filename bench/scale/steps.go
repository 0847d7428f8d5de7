package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-ha/holdfast/bench/internal/loopback"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const (
	idleTime = 10 * time.Second
	// settleTime lets the last entries of a step reach all members.
	settleTime = 2 * time.Second
)

// bench measures a cluster of one size.
type bench struct {
	*loopback.Cluster
	size   int
	config string
	last   []sample
}

// measure runs all steps and prints a row for each.
func (b *bench) measure(ctx context.Context) error {
	b.last = make([]sample, b.size)
	formed, took, err := b.observe(ctx, b.form)
	if err != nil {
		return err
	}
	b.print("forming", formed.total, took, "")

	idle, _, err := b.observe(ctx, func(ctx context.Context) error { return sleep.For(ctx, idleTime) })
	if err != nil {
		return err
	}
	b.print("one idle second", idle.rate, time.Second, fmt.Sprintf("plus %.0f heartbeats, %.0f kB", idle.rate(heartbeats), idle.rate(heartbeatBytes)/1000))

	for _, step := range []struct {
		name string
		do   func(context.Context) error
	}{
		{"one read by each node", b.read},
		{"`crm run true`", b.runEverywhere},
		{"a clone's start", b.addClone},
		{"20 new resources", b.addResources},
	} {
		v, took, err := b.observe(ctx, step.do)
		if err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		b.print(step.name, func(series string) float64 { return v.above(idle, series) }, took, "")
		for _, series := range []string{leaderChanges, losses, suspicions} {
			if count := (interval{formed.to, v.to}).total(series); count > 0 {
				return fmt.Errorf("%s: the cluster is not stable: %s rose by %.0f", step.name, series, count)
			}
		}
	}
	fmt.Fprintf(os.Stderr, "%d nodes: all answered; no election, and no node suspect or lost\n", b.size)
	return nil
}

// observe runs a step, and returns the samples around it and its duration.
func (b *bench) observe(ctx context.Context, step func(context.Context) error) (v interval, took time.Duration, err error) {
	began := time.Now()
	if err := step(ctx); err != nil {
		return v, 0, err
	}
	took = time.Since(began)
	if err := sleep.For(ctx, settleTime); err != nil {
		return v, 0, err
	}
	before := b.last
	b.last, err = b.scrape(ctx)
	return interval{before, b.last}, took, err
}

func (b *bench) print(step string, value func(series string) float64, took time.Duration, notes string) {
	fmt.Printf("| %d | %s | %.0f | %.0f | %.0f kB | %.2f s | %.1f s | %s |\n",
		b.size, step, value(entries), value(messages), value(sentBytes)/1000, value(cpuSeconds), took.Seconds(), notes)
}

func (b *bench) form(ctx context.Context) error {
	if err := b.Form(ctx, b.size); err != nil {
		return err
	}
	if err := b.Await(ctx, 0, fmt.Sprint(voters, " voters")); err != nil {
		return err
	}
	return b.apply(ctx, "options { fencing-enabled = false }\n")
}

// read makes a linearizable read on one node after the other, so that no two reads share their messages.
func (b *bench) read(ctx context.Context) error {
	for node := range b.size {
		if _, err := b.Run(ctx, node, "kv", "get", "--prefix"); err != nil {
			return err
		}
	}
	return nil
}

// runEverywhere fails unless the command succeeds on every node.
func (b *bench) runEverywhere(ctx context.Context) error {
	_, err := b.Run(ctx, 0, "run", "-y", "--on", fmt.Sprintf("n[1-%d]", b.size), "true")
	return err
}

const resource = `resource "process" %q {
  command = "sleep infinity"
  %s
}
`

func (b *bench) addClone(ctx context.Context) error {
	return b.apply(ctx, fmt.Sprintf(resource, "everywhere", "clone {}"))
}

func (b *bench) addResources(ctx context.Context) error {
	text := ""
	for i := range 20 {
		text += fmt.Sprintf(resource, fmt.Sprint("r", i+1), "")
	}
	return b.apply(ctx, text)
}

// apply adds text to the configuration, and waits until the change has taken effect.
func (b *bench) apply(ctx context.Context, text string) error {
	b.config += text
	file := filepath.Join(b.Dir, "scale.hcl")
	if err := os.WriteFile(file, []byte(b.config), 0o600); err != nil {
		return err
	}
	_, err := b.Run(ctx, 0, "apply", file, "-y", "--wait=5m")
	return err
}
