package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
)

// serviceAddress follows the primary, if the manager has such an address.
const serviceAddress = "10.77.0.100"

var hostAddresses = []string{"10.77.0.11", "10.77.0.12", "10.77.0.13"}

// bed is three hosts with a database, and a client beside them.
type bed struct {
	lab      *hosts.Lab
	version  string // of PostgreSQL
	template string // the arguments of 'crm new'
	db       database
}

func newBed(ctx context.Context, db database) (b *bed, err error) {
	b = &bed{db: db}
	b.lab, err = hosts.New(ctx, hosts.Config{Count: 3, WithSystemd: true, WithClient: true, Files: []hosts.File{
		{Path: "/usr/lib/holdfast/fence/fence_hosts", Link: "/usr/local/bin/crm"},
		{Path: "/usr/sbin/fence_hosts", Link: "/usr/local/bin/crm"},
	}})
	if err != nil {
		return nil, err
	}
	if err = b.lab.ServeFencing(hosts.FenceSocket, slowBoot{b.lab.Power()}); err == nil {
		err = db.prepare(ctx, b)
	}
	if err != nil {
		b.lab.Close()
		return nil, err
	}
	return b, nil
}

// slowBoot is the hosts' power switch. A machine takes longer to boot than its service to
// fail over, and these hosts boot within two seconds: so one that was fenced stays off.
type slowBoot struct{ hostagent.Power }

func (slowBoot) On(context.Context, string) error { return nil }

// run has a host's shell run a script with arguments.
func (b *bed) run(ctx context.Context, host, script string, args ...string) (string, error) {
	return b.lab.Exec(ctx, host, append([]string{"bash", "-c", script, "bench"}, args...)...)
}

func (b *bed) everywhere(ctx context.Context, script string, args ...string) error {
	for _, host := range b.lab.Hosts() {
		if _, err := b.run(ctx, host, script, args...); err != nil {
			return err
		}
	}
	return nil
}

// await asks until something is so.
func await(ctx context.Context, what string, limit time.Duration, so func(context.Context) error) error {
	whole := ctx
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for {
		err := so(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			if whole.Err() != nil {
				return errors.New("interrupted")
			}
			return fmt.Errorf("timed out after %v: %s: %w", limit, what, err)
		}
	}
}
