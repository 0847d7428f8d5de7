package mariadb

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// fetch takes what this replica lacks from another one. A server connects again by itself after an
// error that may pass, and ends its receiving thread after any other.
func (a *Agent) fetch(ctx context.Context, op operation, c session, from other) error {
	if err := a.attach(ctx, op, c, from.Node); err != nil {
		return err
	}
	return c.reachBy(ctx, from.at, func(status map[string]string) error {
		received, err := parsePosition(status["Gtid_IO_Pos"])
		if err == nil && !received.Covers(from.at) && status["Slave_IO_Running"] == "No" && status["Last_IO_Errno"] != "0" {
			return fmt.Errorf("replication has stopped: %s", ioError(status))
		}
		return sleep.For(ctx, 5*time.Millisecond)
	})
}

// rival is the server to which a replica has left the promotion.
type rival struct {
	run     string
	primary string // the record's at that time
}

// giveWay leaves the promotion to a replica that has all of this one's transactions, and more that can not be fetched.
// The cluster restarts an instance whose promotion has failed. That instance must not be chosen again, and must leave
// the record: an ended run there blocks every promotion.
//
// Invariant: a run leaves the record only if another run in it has all the commits that it confirmed. Transactions that
// originate on that other server do not count as proof.
func (a *Agent) giveWay(ctx context.Context, op operation, rec Record, to other) {
	op.hold.view.gaveWay.Store(&rival{to.run, rec.Primary})
	own := a.instance(op).RunOn(op.Node)
	if !slices.Contains(rec.With, own) || !slices.Contains(rec.With, to.run) {
		return
	}
	c, err := op.s.remote(ctx, to.Node)
	if err != nil {
		return
	}
	defer c.close()
	if l, err := c.lineage(ctx); err != nil || slices.ContainsFunc(l.last, func(g gtid) bool { return g.server == l.server }) {
		return
	}
	rec.With = slices.DeleteFunc(slices.Clone(rec.With), func(r string) bool { return r == own })
	if err := a.write(ctx, op.s, rec); err != nil {
		op.log.Info("cannot update the replication record; the other replica may not be promotable until the last primary returns", "error", err)
	}
}

// outdone says why this replica leaves the promotion to another one, or is "". That lasts until the other server ends or
// a new primary is recorded.
func (a *Agent) outdone(rec Record, op operation) string {
	r := op.hold.view.gaveWay.Load()
	if r == nil || r.primary != rec.Primary || !slices.Contains(a.instance(op).Runs(), r.run) {
		return ""
	}
	node := replicated.NodeOf(r.run)
	if rec.Primary == op.Node { // the record lets no other node take over
		return fmt.Sprintf("%s has newer data than the last primary, which could not fetch it. To use it, run 'crm db promote %[1]s --accept-loss --resource %s'", node, op.s.name)
	}
	return fmt.Sprintf("this replica cannot be promoted, because %s has transactions that this replica could not fetch", node)
}
