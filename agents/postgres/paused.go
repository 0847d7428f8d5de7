package postgres

import (
	"context"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// A replica pauses its replay when somebody calls pg_wal_replay_pause(), and since version 14 when the
// primary has a higher max_connections or a similar limit ("Hot Standby", "Administrator's Overview").
// It still receives and confirms commits, so the primary learns of it only by an attribute of the node.

const pausedReplay = "replay is paused, so this replica's rows are stale: if its log names a setting that is lower than the primary's, " +
	"such as max_connections, raise it and restart this instance; otherwise run SELECT pg_wal_replay_resume()"

// paused says whether a replica's replay is paused.
func (c session) paused(ctx context.Context) bool {
	row, err := c.row(ctx, 1, "SELECT pg_is_wal_replay_paused()")
	return err == nil && row[0] == "t"
}

func pausedAttribute(s settings) string { return s.name + "-paused" }

func (a *Agent) tellPaused(ctx context.Context, op operation, yes bool) error {
	return replicated.Mention(ctx, a.cfg.Cluster, op.Node, pausedAttribute(op.s), map[bool]string{true: "yes"}[yes])
}

// passOverPaused lets paused replicas count as unhealthy if there is a better one. Otherwise they
// stay in use: a commit on a paused replica's disk is safer than one on the primary alone.
func passOverPaused(replicas []replica) {
	if !slices.ContainsFunc(replicas, func(r replica) bool { return r.healthy && !r.paused }) {
		return
	}
	for i, r := range replicas {
		replicas[i].healthy = r.healthy && !r.paused
	}
}
