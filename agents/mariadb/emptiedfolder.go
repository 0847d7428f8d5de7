package mariadb

import (
	"context"
	"errors"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// A server goes on when its data folder is emptied: it answers, and serves the tables that it has open.
//
// Invariant: such a primary is stopped only if a replica may take over. Its open files may be all that is left.

// gutted describes the folder of a server that runs without its data, or is "".
func (a *Agent) gutted(s settings) string {
	if hasData(s.data) || a.movedFrom(s) != "" {
		return ""
	}
	return "the data in " + s.data + " was removed while the server was running"
}

// monitorGutted is the monitor's result for such a server.
func (a *Agent) monitorGutted(ctx context.Context, op operation, c session, why string) error {
	rec, err := a.record(op.s)
	if err != nil {
		return err
	}
	if rec.Primary != op.Node || a.instance(op).Replaceable(replicated.Record(rec)) {
		return errors.New(why)
	}
	why += ", and no replica may take over: dump any readable data now, because the server " + agents.CannotRestart
	if replica, _ := c.replica(ctx); replica {
		return replicated.CannotRestart(true, replicated.Says(agents.Degraded, "%s", why))
	}
	return replicated.CannotRestart(true, a.instance(op).Stalled(ctx, why))
}
