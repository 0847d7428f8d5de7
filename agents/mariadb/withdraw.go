package mariadb

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// A replica that can not write its relay log waits for room, and meanwhile does not answer SHOW SLAVE
// STATUS. No other replica can be promoted while the record names it, as it may have confirmed a commit.
// So it stops receiving and gives up its run, as if it had ended; the primary drops it from the record
// when another replica has caught up. With room it gets a new run. The same goes for a replica that nobody can
// connect to ([Agent.inTheWay]), and for one that would confirm commits which it can not pass on ([Agent.useless]).
//
// Invariant: a run is given up only when the server will receive nothing more.

// withdraw does the next step of that. out says that the replica is not to follow at the moment.
func (a *Agent) withdraw(ctx context.Context, op operation, c session) (out bool, err error) {
	unfit, named := replicated.NoRoom(op.s.data) != "" || a.inTheWay(op) || a.useless(ctx, op, c), a.instance(op).RunOn(op.Node) != ""
	if !unfit && named {
		return false, nil
	}
	if named {
		if _, err := a.primary(ctx, op); err != nil { // no primary would drop it from the record, and its commits may still be needed
			return false, nil
		}
	}
	r, err := c.receiver(ctx)
	if err = errors.Join(err, a.tell(ctx, op, false)); err != nil {
		return true, err
	}
	switch {
	case !unfit && !r.runs:
		return true, a.register(ctx, op)
	case r.runs && !r.asked:
		select { // KILL would make a thread that waits for room spin, and flood the log
		case <-a.stopReceiving(ctx, op):
		case <-time.After(time.Second):
		}
	case !r.runs || r.ending:
		return true, a.ended(ctx, op)
	}
	return true, nil
}

// useless says whether a replica applies nothing more until a person or a copy has mended it.
func (a *Agent) useless(ctx context.Context, op operation, c session) bool {
	if op.hold.view.astray() == "" {
		return false
	}
	if !op.hold.view.needsCopy() || a.partial(op) != "" || op.hold.view.standing().Extra != "" {
		return true
	}
	status, err := c.row(ctx, "SHOW SLAVE STATUS")
	return err == nil && status["Slave_SQL_Running"] == "No" && status["Last_SQL_Errno"] != "0"
}

// receiver is the state of the thread that receives from the primary.
type receiver struct {
	runs   bool
	asked  bool // a STOP SLAVE is under way
	ending bool // that has waited for a second or more: the thread ends after the event that it is writing
}

func (c session) receiver(ctx context.Context) (r receiver, err error) {
	all, err := c.threads(ctx)
	for _, t := range all {
		r.runs = r.runs || t["Command"] == "Slave_IO"
		if t["State"] == "Killing slave" && t["Info"] == "STOP SLAVE IO_THREAD" {
			r.asked, r.ending = true, r.ending || t["Time"] != "0"
		}
	}
	return r, err
}
