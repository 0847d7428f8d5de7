package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
)

// Where the databases are found.
const (
	serviceAddress = "10.77.0.100" // goes with the primary, where the manager has one
	login          = "user=replicator password=secret dbname=postgres sslmode=disable"
)

// bed is three hosts with PostgreSQL, and a client beside them.
type bed struct {
	lab     *hosts.Lab
	version string // of PostgreSQL
}

// prepare is the same for every manager: login rules, a name by which the client knows
// where it wrote, and data on the first host alone.
const prepare = `set -e
v=$1
cat >>/etc/postgresql/$v/main/pg_hba.conf <<END
host all         replicator samenet scram-sha-256
host replication replicator samenet scram-sha-256
END
cat >>/etc/postgresql/$v/main/postgresql.conf <<END
listen_addresses = '*'
wal_log_hints = on
wal_keep_size = 512MB
bench.host = '$(hostname)'
END
cd /
if [ "$(hostname)" = n1 ]; then
	pg_ctlcluster $v main start
	su postgres -c "psql -qc \"CREATE ROLE replicator SUPERUSER LOGIN REPLICATION PASSWORD 'secret'\" -c 'CREATE TABLE written (id int)'"
	pg_ctlcluster $v main stop
else
	rm -rf /var/lib/postgresql/$v/main/*
fi`

func newBed(ctx context.Context) (*bed, error) {
	found, err := filepath.Glob("/etc/postgresql/*/main/postgresql.conf")
	if err != nil || len(found) == 0 {
		return nil, fmt.Errorf("PostgreSQL has no database main here: pg_createcluster makes one (%v)", err)
	}
	b := &bed{version: strings.Split(found[len(found)-1], "/")[3]}
	b.lab, err = hosts.New(ctx, hosts.Config{Count: 3, WithSystemd: true, WithClient: true, Files: []hosts.File{
		{Path: "/usr/lib/holdfast/fence/fence_hosts", Link: "/usr/local/bin/crm"},
		{Path: "/usr/sbin/fence_hosts", Link: "/usr/local/bin/crm"},
	}})
	if err != nil {
		return nil, err
	}
	if err = b.lab.ServeFencing(hosts.FenceSocket, slowBoot{b.lab.Power()}); err == nil {
		err = b.everywhere(ctx, prepare, b.version)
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
			return fmt.Errorf("not within %v: %s: %w", limit, what, err)
		}
	}
}
