package postgres

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// The record names nodes. It says nothing of data that somebody has put into a folder since: an
// old copy, or the machine's state of last week.
//
// Invariant: a node is promoted by the record only with the data that it had when the record was
// true. Where the last primary was shut down in order, the record has the end of its log. After a
// crash it has the identity of its data folder.

// slack is how much less than a primary had written at its end a replica may have that has all
// commits: what the server writes between them.
const slack = 1 << 20

// void is why the record's word for this node does not count, or "". mine is how far its data goes.
func (a *Agent) void(op operation, rec Record, mine position) string {
	if !rec.allows(op.Node) {
		return ""
	}
	if rec.End != "" {
		ended, err := parsePosition(rec.End)
		if err != nil {
			return err.Error()
		}
		less := position(0)
		if rec.Primary != op.Node {
			if less = slack; op.s.replication == Async {
				less += position(op.s.maxLag)
			}
		}
		if mine+less < ended {
			return fmt.Sprintf("the data of %s is older than what it had: it goes to %s, and the last primary's went to %s; was a copy put back? Only %s", op.Node, mine, ended, replicated.IfRestored(op.s.recordName()))
		}
		return ""
	}
	if rec.Primary == op.Node && rec.Data != "" && rec.Data != identity(op.s.data) {
		return fmt.Sprintf("%s is not the folder that %s had as the primary: was a copy put back? Only %s", op.s.data, op.Node, replicated.IfRestored(op.s.recordName()))
	}
	return ""
}

// identity tells a data folder from any copy of it.
func identity(data string) string { return replicated.Identity(filepath.Join(data, "global")) }

// usurps is why a server that takes writes is not the cluster's primary, or "": somebody has
// promoted it by hand, as in maintenance, while another one is. An agent that was ended between
// a promotion and its record goes on with it.
func (a *Agent) usurps(ctx context.Context, op operation) (string, error) {
	rec, err := a.record(op.s)
	if err != nil || rec.Primary == op.Node {
		return "", err
	}
	n, _, err := a.primary(ctx, op, rec)
	switch {
	case err == nil:
		return fmt.Sprintf("this server was promoted by hand, and %s is the primary: what was written here does not count", n.Name), nil
	case rec.Primary != "" && !rec.allows(op.Node):
		return fmt.Sprintf("this server was promoted by hand, and may lack what was committed on %s", rec.Primary), nil
	}
	return "", nil
}

// enforceSettings takes a setting of the agent's out of postgresql.auto.conf, where ALTER SYSTEM has put
// it: that file has the last word over what the server is told. Otherwise the server may have missed a reload.
func (c session) enforceSettings(ctx context.Context, op operation, name string) error {
	rows, err := c.rows(ctx, "SELECT 1 FROM pg_settings WHERE name = '"+name+"' AND sourcefile LIKE '%/postgresql.auto.conf'")
	if err != nil {
		return err
	}
	if len(rows) == 0 {
		return c.reloadIfStale(ctx, name)
	}
	return c.resetAltered(ctx, op, name)
}

// needed are the settings without which a replica can not be asked, rewound or heard in time, or follows no new primary.
var needed = [][2]string{{"hot_standby", "on"}, {"wal_log_hints", "on"}, {"recovery_target_timeline", "latest"}, {"wal_receiver_status_interval", "1s"}}

// keepNeeded resets those that ALTER SYSTEM has given another value.
func (c session) keepNeeded(ctx context.Context, op operation) error {
	for _, setting := range needed {
		if altered := settingIn(filepath.Join(op.s.data, "postgresql.auto.conf"), setting[0], 0); altered != "" && altered != setting[1] {
			return c.resetAltered(ctx, op, setting[0])
		}
	}
	return nil
}

// resetAltered undoes an ALTER SYSTEM.
func (c session) resetAltered(ctx context.Context, op operation, name string) error {
	op.log.Warn("a setting that the cluster needs was set with ALTER SYSTEM; it is reset", "setting", name)
	if _, err := c.rows(ctx, "ALTER SYSTEM RESET "+name); err != nil {
		return err
	}
	_, err := c.rows(ctx, "SELECT pg_reload_conf()")
	return err
}

// instance is this node's part of the database.
func (a *Agent) instance(op operation) replicated.Instance {
	return replicated.Instance{
		Cluster: a.cfg.Cluster, Node: op.Node, Name: op.s.name, Resource: op.Resource, Flaws: &op.hold.view.Flaws,
		Data: op.s.data, First: op.s.first, Log: op.log, HasData: hasData, Known: lastName,
		Primary: func() (string, error) {
			rec, err := a.record(op.s)
			return rec.Primary, err
		},
	}
}

// markMember notes in the data folder that the cluster replicates it. A failure, as on a full disk, only
// keeps the folder from being replaced.
func markMember(op operation, system string) {
	if err := replicated.MarkMember(op.s.data, system, op.s.user); err != nil {
		op.log.Debug("the data is not marked as replicated", "error", err)
	}
}
