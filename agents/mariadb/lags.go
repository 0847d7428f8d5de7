package mariadb

import (
	"context"
	"strconv"
	"time"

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

// lagOf adds up the files of the log from where a replica has applied it. It is not known of a replica
// that does not run both of its threads: the seconds are NULL then.
func lagOf(status map[string]string, logs []map[string]string) (lag Lag, known bool) {
	applied, err1 := strconv.ParseUint(status["Exec_Master_Log_Pos"], 10, 64)
	seconds, err2 := strconv.ParseUint(status["Seconds_Behind_Master"], 10, 32)
	var total uint64
	for _, file := range logs {
		if known = known || file["Log_name"] == status["Relay_Master_Log_File"]; known {
			size, _ := strconv.ParseUint(file["File_size"], 10, 64) // the column is a number
			total += size
		}
	}
	if !known || err1 != nil || err2 != nil || applied > total {
		return Lag{}, false
	}
	return Lag{Bytes: total - applied, Time: time.Duration(seconds) * time.Second}, true
}
