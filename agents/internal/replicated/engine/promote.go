package engine

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// promote makes the server writable, after the record names it as the primary.
func (i *instance) promote(ctx context.Context) error {
	defer i.lock()()
	if !i.process().Lives() {
		return replicated.Says(agents.NotRunning, "the server is not running")
	}
	c, own, err := i.local(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	rec, err := i.record()
	if err != nil || own.Writable && rec.Primary == i.Node {
		return err
	}
	if err = i.ineligible(ctx, c, rec, own); err == nil {
		err = i.collect(ctx, c, rec)
	}
	if err == nil {
		own, err = c.State(ctx)
	}
	if err != nil {
		i.Resign(ctx)
		return err
	}
	if err := i.becomePrimary(ctx, rec, own); err != nil {
		return err
	}
	if err := c.Promote(ctx); err != nil {
		return err
	}
	i.progressed = time.Now()
	i.trouble.Is("")
	i.alone.Note(false)
	i.backlog.Forget()
	return errors.Join(i.Score(ctx, replicated.PrimaryScore), i.Serves(ctx, true))
}

// becomePrimary replaces a record by one that names this server.
func (i *instance) becomePrimary(ctx context.Context, rec record, own State) error {
	rec = record{Primary: i.Node, System: cmp.Or(rec.System, rand.Text()), With: i.Runs(), End: own.Applied}
	begun := make(chan error)
	go func() { begun <- i.beginGeneration(ctx, rec, own, rand.Text()[:12]) }()
	if err := errors.Join(i.note(replicated.MemberFile, rec), i.note(primaryFile, rec), i.register(ctx), <-begun); err != nil {
		return err
	}
	rec.Data = i.dialect.Identity(i.Data)
	return i.write(ctx, rec)
}

// ineligible returns why this server must not be promoted, or nil.
func (i *instance) ineligible(ctx context.Context, c Conn, rec record, own State) error {
	switch {
	case rec.Primary == "":
		return i.notFirst(ctx, c, own)
	case rec.Primary == i.Node:
		return i.replaced(rec, own)
	case !i.Replaceable(rec) || !slices.Contains(rec.With, i.RunOn(i.Node)):
		return fmt.Errorf("this replica may lack writes that the primary on %s has confirmed", rec.Primary)
	}
	return nil
}

// notFirst returns an error unless this server has all data of all nodes, or an operator has chosen its node.
func (i *instance) notFirst(ctx context.Context, c Conn, own State) error {
	first := i.Chosen(i.s.first)
	if first != "" && first != i.Node {
		return fmt.Errorf("the first primary will be %s", first)
	}
	empty, err := c.Empty(ctx)
	if err != nil || first != "" && !empty {
		return err
	}
	hint := fmt.Sprintf("to choose the first primary, run 'crm resource param %s set first NODE'", i.Name)
	for _, node := range i.otherNodes() {
		if i.cluster.Attribute(node, i.Name+"-data") == "no" {
			continue
		}
		p := i.ask(ctx, node, func(c Conn, ctx context.Context) (err error) {
			empty, err = c.Empty(ctx)
			return err
		})
		switch {
		case p.err != nil && first != "":
		case p.err != nil:
			return fmt.Errorf("%w; %s", p.err, hint)
		case p.Writable:
			return fmt.Errorf("the server on %s accepts writes", node)
		case !i.covers(own.Applied, p.Received) && (!empty || i.covers(p.Received, own.Applied)):
			return fmt.Errorf("%s has data that %s may lack; %s", node, i.Node, hint)
		}
	}
	return nil
}

// collect gives this server every acknowledged write, and leaves it detached.
func (i *instance) collect(ctx context.Context, c Conn, rec record) error {
	if err := c.Detach(ctx); err != nil {
		return err
	}
	own, err := c.State(ctx)
	if err != nil {
		return err
	}
	best := peer{State: own, node: i.Node}
	// The last primary has all writes, unless its files lag behind the memory of its replicas.
	if rec.Primary != "" && (rec.Primary != i.Node || i.Replaceable(rec) && !i.reached(own.Applied, rec.End)) {
		if best, err = i.mostAdvanced(ctx, rec, best); err != nil {
			return err
		}
	}
	if best.node != i.Node {
		i.Log.Info("fetching writes from a replica that is ahead", "node", best.node)
		defer i.ask(ctx, best.node, Conn.Detach)
		if best = i.ask(ctx, best.node, Conn.Offer); best.err != nil { // an offer may rename the position
			return best.err
		}
		if err := c.Follow(ctx, i.address(best.node), best.password); err != nil {
			return err
		}
	}
	evicted := time.Now()
	if err := Await(ctx, c, func(s State) bool {
		if s.Applied != s.Received && time.Since(evicted) > time.Second { // a reader's lock may block the replication
			_, evicted = c.Demote(ctx, func() {}), time.Now()
		}
		return i.reached(s.Applied, best.Received)
	}); err != nil {
		return fmt.Errorf("cannot apply the writes that %s has received: %w", best.node, err)
	}
	if err := c.Detach(ctx); err != nil {
		return err
	}
	return c.Prepare(ctx)
}

// mostAdvanced detaches all recorded replicas, so that none can acknowledge another write, and compares them.
func (i *instance) mostAdvanced(ctx context.Context, rec record, own peer) (peer, error) {
	if i.Promoted(rec.Primary) && i.ask(ctx, rec.Primary, nil).Writable {
		return own, fmt.Errorf("the server on %s still accepts writes", rec.Primary)
	}
	nodes := i.others(lists.Map(rec.With, replicated.NodeOf))
	all, err := i.askAll(ctx, nodes, Conn.Detach)
	for err != nil && i.Replaceable(rec) && sleep.For(ctx, 50*time.Millisecond) == nil {
		all, err = i.askAll(ctx, nodes, Conn.Detach)
	}
	if !i.Replaceable(rec) {
		return own, fmt.Errorf("a stopped replica may have the latest writes from %s", rec.Primary)
	} else if err != nil {
		return own, err
	}
	all = lists.Filter(append([]peer{own}, all...), func(p peer) bool { return i.reached(p.Received, rec.End) })
	for _, p := range all {
		if !slices.ContainsFunc(all, func(q peer) bool { return !i.includes(p.State, q.State) }) {
			return p, nil
		}
	}
	return own, fmt.Errorf("none of the replicas has received all writes from %s", rec.Primary)
}
