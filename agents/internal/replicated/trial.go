package replicated

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Trial commits a write that changes no data, and checks that the replicas receive it. The zero value is ready.
//
// Invariant: a trial never fails a monitor, because a commit may be slow only from load that would follow a failover.
type Trial[P Position[P]] struct {
	Late Finding // names a connected replica that lacks an earlier commit

	mu      sync.Mutex
	running chan committed[P] // the only unfinished commit, or nil
	began   time.Time
	awaited *arrival[P]
}

type committed[P any] struct {
	at  P
	err error
}

// Run returns why the commit has failed or not finished, or "". replicas returns the positions that the connected
// replicas of a recorded primary have received. commit needs its own connection, because it may outlast the monitor.
//
// Without a replica, or while the data of a node differs, a commit would only add to the differences. So none is made.
func (t *Trial[P]) Run(ctx context.Context, i Instance, replicas func(context.Context) map[string]P, commit func(context.Context) (P, error)) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.Late.Set(ctx, "")
	if deadline, limited := ctx.Deadline(); limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	var received map[string]P
	if t.running == nil || len(t.running) > 0 {
		if i.Cluster == nil || slices.ContainsFunc(i.Cluster.Nodes(), func(n Node) bool { return i.Cluster.Attribute(n.Name, i.Name+datagate.HeldSuffix) != "" }) {
			return ""
		}
		if received = replicas(ctx); len(received) == 0 || ctx.Err() != nil {
			return ""
		}
		done := make(chan committed[P], 1)
		t.running, t.began = done, time.Now()
		go func() {
			at, err := commit(context.WithoutCancel(ctx)) // the server would keep an abandoned session waiting
			done <- committed[P]{at, err}
		}()
	}
	select {
	case c := <-t.running:
		if t.running = nil; c.err != nil {
			return "a trial commit has failed: " + c.err.Error()
		}
		t.Late.Set(ctx, t.late(c.at, received))
	case <-time.After(WriteWithin - time.Since(t.began)):
		return fmt.Sprintf("a trial commit has not finished within %v: check the server's locks, disk and synchronous replicas", WriteWithin)
	case <-ctx.Done():
	}
	return ""
}

// late checks the awaited commit. Once all replicas have that one, the latest commit takes its place.
func (t *Trial[P]) late(latest P, received map[string]P) string {
	for _, node := range mapkeys.Sorted(received) {
		switch a := t.awaited; {
		case a == nil || received[node].Covers(a.at) || !latest.Covers(a.at): // the primary's data may have been replaced
		case t.began.Sub(a.seen) < WriteWithin:
			return ""
		default:
			return fmt.Sprintf("the replica on %s is connected, but has not received a trial commit within %v", node, WriteWithin)
		}
	}
	t.awaited = &arrival[P]{latest, time.Now()}
	return ""
}
