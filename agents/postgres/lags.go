package postgres

import (
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// Lag is how much of the primary's log a replica has yet to replay.
type Lag = replicated.Lag

// Lags are those of the replicas that are connected to the primary on this node, by their nodes.
func (a *Agent) Lags(resource string) map[string]Lag {
	return a.holds.Of(resource).view.lags.At(time.Now())
}

// lagColumns are the bytes and the milliseconds of a row of pg_stat_replication. The bytes are NULL until
// the replica has reported, and the time is NULL on an idle primary.
const lagColumns = "coalesce((pg_current_wal_lsn() - replay_lsn)::bigint::text, ''), coalesce((extract(epoch FROM replay_lag) * 1000)::bigint, 0)"

// parseLag reads those columns. A replica that is ahead has other data, and no lag.
func parseLag(bytes, milliseconds string) (lag Lag, known bool) {
	b, err1 := strconv.ParseUint(bytes, 10, 64)
	ms, err2 := strconv.ParseInt(milliseconds, 10, 64)
	return Lag{Bytes: b, Time: time.Duration(ms) * time.Millisecond}, err1 == nil && err2 == nil
}
