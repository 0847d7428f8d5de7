package mariadb

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// One thread of a primary reads the replicas' confirmations. Turning semi-synchronous replication off
// returns shortly before that thread has ended. If it is turned on again in between, the server (seen with
// 10.11.14) can no longer wake the new thread, and the next attempt to turn it off hangs.
//
// Invariant: semi-synchronous replication is turned off only by [session.semiSyncOff].

// threadEnd bounds the wait for that thread.
const threadEnd = time.Second

// semiSyncOff turns semi-synchronous replication off, and returns when it may be turned on again.
// The thread has no name by which to know it, so the end of any thread of the server counts.
func (c session) semiSyncOff(ctx context.Context, pid int) error {
	if on, err := c.value(ctx, "SELECT @@GLOBAL.rpl_semi_sync_master_enabled"); err != nil || on != "1" {
		return err
	}
	before := threadsOf(pid)
	if err := c.exec(ctx, "SET GLOBAL rpl_semi_sync_master_enabled=OFF"); err != nil {
		return err
	}
	for until := time.Now().Add(threadEnd); time.Now().Before(until); {
		now := threadsOf(pid)
		if slices.ContainsFunc(before, func(id string) bool { return !slices.Contains(now, id) }) {
			break
		}
		if err := sleep.For(ctx, time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

func threadsOf(pid int) (ids []string) {
	entries, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid)) // a server that has ended has none
	for _, e := range entries {
		ids = append(ids, e.Name())
	}
	return ids
}

// wait lets commits wait for a replica, however long that takes.
func (c session) wait(ctx context.Context, pid int) error {
	if err := c.exec(ctx, "SET GLOBAL rpl_semi_sync_master_timeout="+never); err != nil {
		return err
	}
	if now, err := c.semiSync(ctx); err != nil || now["status"] == "ON" {
		return err
	}
	if err := c.semiSyncOff(ctx, pid); err != nil {
		return err
	}
	return c.exec(ctx, "SET GLOBAL rpl_semi_sync_master_enabled=ON")
}

// goAlone stops commits from waiting for a replica. The first step releases those that wait; the last one lets a replica
// confirm again once it has caught up.
func (c session) goAlone(ctx context.Context, pid int) error {
	if err := c.semiSyncOff(ctx, pid); err != nil {
		return err
	}
	return c.exec(ctx, "SET GLOBAL rpl_semi_sync_master_timeout=1", "SET GLOBAL rpl_semi_sync_master_enabled=ON")
}

// stopWaiting is the last step of a demotion. A server that hangs in it would hang in its shutdown,
// too, while no node takes writes. It is read-only and has handed over by then, so it is killed.
func (a *Agent) stopWaiting(ctx context.Context, op operation, c session, pid int) error {
	limit := min(op.Timeout/4, 3*time.Second)
	short, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if err := c.semiSyncOff(short, pid); err == nil || short.Err() == nil || ctx.Err() != nil {
		return err
	}
	op.log.Warn("the server hung while disabling semi-synchronous replication; killing it", "after", limit)
	if err := a.end(ctx, op.s, 0); err != nil {
		return err
	}
	return replicated.Says(agents.OK, "the server did not turn semi-synchronous replication off within %s, and was killed", limit)
}

// semiSync is what a primary says of the commits that wait: the variables Rpl_semi_sync_master_…
// of its status. The schema's table GLOBAL_STATUS would not answer while a CREATE USER waits, too.
func (c session) semiSync(ctx context.Context) (map[string]string, error) {
	const prefix = "Rpl_semi_sync_master_"
	rows, err := c.db.QueryContext(ctx, "SHOW GLOBAL STATUS LIKE '"+prefix+"%'")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	all := map[string]string{}
	for rows.Next() {
		var name, value string
		if err := rows.Scan(&name, &value); err != nil {
			return nil, err
		}
		all[strings.TrimPrefix(name, prefix)] = value
	}
	return all, rows.Err()
}
