package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// lead keeps the record and the primary's waiting for replicas consistent. remote limits queries to other nodes.
func (i *instance) lead(ctx, remote context.Context, c Conn, rec record, own State) error {
	if !own.Waits || own.Replicas > 0 && (!own.Waiting || own.Acks != i.acks) || i.progressed.IsZero() {
		i.progressed = time.Now()
	}
	i.acks = own.Acks
	i.alone.Note(i.s.Replication == replicated.Strict && own.Replicas == 0)
	if changed, err := i.noteImport(ctx, remote, c, rec, own); changed {
		return err
	} else if err != nil {
		i.Log.Warn("cannot find out whether an import is running", "error", err)
	}
	scene := replicated.Scene{
		Me: i.Node, System: rec.System, Data: rec.Data, Record: rec, Runs: i.Runs(),
		Waits: own.Waits, Stuck: time.Since(i.progressed), SyncTimeout: i.s.syncTimeout,
	}
	if slices.Contains(i.product.Modes, replicated.Sync) { // otherwise commits cannot be told to wait
		scene.Mode = i.s.Replication
	}
	if own.Replicas > 0 && (scene.Asks() || !own.Waits) {
		scene.Caught = i.caughtUp(remote, rec, own.Applied)
		scene.Ready = scene.Caught
	}
	switch step := replicated.Next(scene); {
	case step.Write != nil:
		if scene.Caught {
			step.Write.End = own.Applied
		}
		return i.write(ctx, *step.Write)
	case step.Wait != nil:
		return c.Wait(ctx, *step.Wait)
	}
	return nil
}

// demote makes the server read-only. If that fails, it kills the server: a shutdown could confirm waiting commits.
func (i *instance) demote(ctx context.Context) error {
	if i.hung.Load() || !i.process().Lives() {
		return i.terminate(ctx, 0)
	}
	defer i.lock()()
	defer i.Resign(ctx)
	limited, cancel := context.WithTimeout(ctx, min(i.s.responseTimeout+drainTime, i.req.Timeout/2))
	defer cancel()
	remark := ""
	c, own, err := i.local(limited)
	if err == nil {
		defer c.Close()
		if own.Writable {
			err = c.Demote(limited, func() { remark = i.drain(limited, c) })
			rec, _ := i.record() // without one, no data counts as a primary's
			err = errors.Join(err, i.noteOwnWrites(rec, own, ""))
		}
	}
	if err != nil {
		return cmp.Or(i.terminate(ctx, 0), replicated.Remarks("the server did not become read-only, and was killed: "+err.Error()))
	}
	return replicated.Remarks(remark)
}

// drainTime limits the wait of a demotion for the replicas.
const drainTime = 5 * time.Second

// drain waits until a replica has all writes. If none has, the record allows only this node to be promoted.
func (i *instance) drain(ctx context.Context, c Conn) (remark string) {
	rec, err := i.record()
	if err != nil || rec.Primary != i.Node {
		return ""
	}
	own, err := c.State(ctx)
	_, forgetful := i.dialect.(Forgetful)
	final := forgetful && err == nil
	limited, cancel := context.WithTimeout(ctx, drainTime)
	defer cancel()
	if i.dialect.Intact(i.Data, rec.Data) {
		rec.Data = i.dialect.Identity(i.Data)
	}
	rec.Whole, rec.End = false, cmp.Or(own.Applied, rec.End)
	for err == nil && len(i.recorded(rec)) > 0 {
		if rec.Whole = i.caughtUp(limited, rec, rec.End); rec.Whole {
			rec.With = lists.Filter(i.Runs(), func(run string) bool { return slices.Contains(rec.With, run) })
			break
		}
		err = sleep.For(limited, 20*time.Millisecond)
	}
	ctx, cancel = context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	if err := i.write(ctx, rec); err != nil { // without quorum this is a failover, for which the old record holds
		i.Log.Warn("cannot record the primary's final replication position", "error", err)
	} else if h := i.history(rec); final && h.last().Node == i.Node {
		h[len(h)-1].Demoted = true
		_ = i.storeHistory(ctx, rec, h) // without it, restarted replicas keep their data
	}
	ctx, cancel = context.WithTimeout(ctx, time.Second)
	defer cancel()
	_, _ = i.askAll(ctx, i.recorded(rec), Conn.Detach) // only speeds up a shutdown
	if !rec.Whole && len(i.Runs()) > 0 {
		return "no replica has confirmed that it has all writes, so only " + i.Node + " can be promoted"
	}
	return ""
}
