package mariadb

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// Lag is how much of the primary's binary log a replica has yet to apply.
type Lag = replicated.Lag

// Lags are those of the replicas that follow the primary on this node, by their nodes.
func (a *Agent) Lags(resource string) map[string]Lag {
	return a.holds.Of(resource).view.lags.At(time.Now())
}

// measureLags compares SHOW SLAVE STATUS of other nodes with the binary log of this server, if it is their primary.
// The log is read last, so no replica is ahead of it.
func (a *Agent) measureLags(ctx context.Context, op operation, c session, statuses map[string]map[string]string) {
	me, known := replicated.Find(a.cfg.Cluster, op.Node)
	if rec, err := a.record(op.s); err != nil || !known || rec.Primary != op.Node {
		return
	}
	logs, err := c.rows(ctx, "SHOW BINARY LOGS")
	if err != nil {
		return
	}
	lags := map[string]Lag{}
	for node, status := range statuses {
		if lag, ok := lagOf(status, logs); ok && status["Master_Host"] == me.Address {
			lags[node] = lag
		}
	}
	op.hold.view.lags.Note(lags, time.Now())
}

func lagOf(status map[string]string, logs []map[string]string) (lag Lag, known bool) {
	return mysqlconn.Lag(logs, status["Relay_Master_Log_File"], status["Exec_Master_Log_Pos"], status["Seconds_Behind_Master"])
}
