package postgres

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
)

// A standby does not start if one of five limits is lower than on the primary that wrote its data
// (PostgreSQL's manual, "Hot Standby", "Administrator's Overview"). pg_control has those values, and only
// a server that starts as a primary lowers them.
//
// Every instance starts as a standby, so it gets the higher value on its command line. The first
// primary, and the last one when it is promoted again, is restarted as a primary without them. A failover
// never waits for that.

// limits are those settings, each with its name in the output of pg_controldata and its default.
var limits = [...]struct{ name, label, preset string }{
	{"max_connections", "max_connections setting", "100"},
	{"max_worker_processes", "max_worker_processes setting", "8"},
	{"max_wal_senders", "max_wal_senders setting", "10"},
	{"max_prepared_transactions", "max_prepared_xacts setting", "0"},
	{"max_locks_per_transaction", "max_locks_per_xact setting", "64"},
}

// configured is the value that the server's files give a setting. If they have an error, ok is false and
// the server will name it.
func (a *Agent) configured(ctx context.Context, s settings, name string) (value int, ok bool) {
	o, err := ownerOf(s.user)
	if err != nil {
		return 0, false
	}
	out, err := o.Command(ctx, s.program("postgres"), "-C", name, "-D", s.data, "--config-file="+a.ownConfig(s)).Output()
	if err != nil {
		return 0, false
	}
	value, err = strconv.Atoi(strings.TrimSpace(string(out)))
	return value, err == nil
}

// raisedLimits are the arguments that a standby needs to start on this data.
func (a *Agent) raisedLimits(ctx context.Context, s settings) ([]string, error) {
	c, err := s.control(ctx)
	if err != nil {
		return nil, err
	}
	var args []string
	for i, l := range limits {
		written := cmp.Or(s.setting(l.name), l.preset)
		if written == strconv.Itoa(c.limits[i]) { // the usual case needs no process
			continue
		}
		if value, ok := a.configured(ctx, s, l.name); ok && value < c.limits[i] {
			args = append(args, "-c", fmt.Sprintf("%s=%d", l.name, c.limits[i]))
		}
	}
	return args, nil
}

// pendingLimit describes a limit that was raised for this server's start and is still configured lower,
// or is "". needed says that the data still asks for the higher value.
func (a *Agent) pendingLimit(ctx context.Context, s settings, r *running) (text string, needed bool) {
	args, _ := r.arguments() // a server that has ended has none
	for i, l := range limits {
		for _, arg := range args {
			number, found := strings.CutPrefix(arg, l.name+"=")
			actual, err := strconv.Atoi(number)
			if !found || err != nil {
				continue
			}
			if value, ok := a.configured(ctx, s, l.name); ok && value < actual {
				c, err := s.control(ctx)
				return fmt.Sprintf("%s = %d is configured, but the server still runs with %d", l.name, value, actual), err != nil || c.limits[i] >= actual
			}
		}
	}
	return "", false
}

// restartAsPrimary gives a server that was just promoted its configured settings. It keeps the orders
// of a replica, so no commit is confirmed before the record is written.
func (a *Agent) restartAsPrimary(ctx context.Context, op operation) error {
	if _, err := end(ctx, op.s.data, op.Timeout/4, nil); err != nil {
		return err
	}
	if err := a.launchAndAwait(ctx, op, nil); err != nil {
		return err
	}
	c, r, err := a.connect(ctx, op)
	if err != nil {
		return err
	}
	defer c.close()
	return a.settle(ctx, op, c, r)
}

// connect logs in at a server that was just launched.
func (a *Agent) connect(ctx context.Context, op operation) (session, *running, error) {
	r, err := look(op.s.data)
	if err != nil {
		return session{}, nil, err
	}
	if r == nil {
		return session{}, nil, fmt.Errorf("the server has exited: %s", whyEnded(a.serverLog(op)))
	}
	c, err := op.s.local(ctx, r)
	return c, r, err
}

// launchAndAwait starts the server with further arguments, and waits until it is up.
func (a *Agent) launchAndAwait(ctx context.Context, op operation, args []string) error {
	op.hold.started.Add(1)
	op.hold.view.launched()
	if op.Action == agents.Promote && a.upstream(op.s.name).Drill { // the sites may share an archive
		args = append(args, "-c", "archive_mode=off")
	}
	ended, err := a.launch(ctx, op.s, args...)
	if err != nil {
		return err
	}
	return a.awaitReady(ctx, op, ended)
}
