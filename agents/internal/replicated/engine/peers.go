package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/parallel"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// peer is the answer of another node's server.
type peer struct {
	State
	node, password string
	err            error
}

func (i *instance) address(node string) string {
	n, _ := replicated.Find(i.cluster, node)
	return n.Address
}

func (i *instance) otherNodes() []string {
	return i.others(lists.Map(i.cluster.Nodes(), func(n replicated.Node) string { return n.Name }))
}

func (i *instance) others(nodes []string) []string {
	return lists.Filter(nodes, func(node string) bool { return node != i.Node })
}

// recorded returns the other nodes whose running servers are named in the record.
func (i *instance) recorded(rec record) []string {
	return lists.Map(lists.Filter(i.Runs(), func(run string) bool { return slices.Contains(rec.With, run) }), replicated.NodeOf)
}

// ask returns the state of a node's server, after running first on it unless that is nil.
func (i *instance) ask(ctx context.Context, node string, first func(Conn, context.Context) error) peer {
	ctx, cancel := context.WithTimeout(ctx, replicated.ReachWithin)
	defer cancel()
	p, address := peer{node: node}, i.address(node)
	if address == "" {
		return peer{node: node, err: fmt.Errorf("%s is not a member of the cluster", node)}
	}
	c, password, err := i.dial(ctx, address)
	if p.password = password; err == nil {
		defer c.Close()
		if first != nil {
			err = first(c, ctx)
		}
	}
	if err == nil {
		p.State, err = c.State(ctx)
	}
	if err == ErrPassword { // a wrapped error names another cause
		p.err = fmt.Errorf("cannot log in to the server on %s: %w; give all nodes the same secret with 'crm secret set'", node, ErrPassword)
	} else if _, network := errors.AsType[net.Error](err); network {
		p.err = fmt.Errorf("the server on %s does not answer at %s: check that it is running, listens on that address, and is not blocked by a firewall", node, net.JoinHostPort(address, i.s.Port))
	} else if err != nil {
		p.err = fmt.Errorf("cannot query the server on %s: %w", node, err)
	}
	return p
}

// askAll asks several nodes concurrently. The error is that of the first one without an answer.
func (i *instance) askAll(ctx context.Context, nodes []string, first func(Conn, context.Context) error) ([]peer, error) {
	all := parallel.Map(nodes, func(node string) peer { return i.ask(ctx, node, first) })
	return all, cmp.Or(lists.Map(all, func(p peer) error { return p.err })...)
}

// Await polls the state of a server until a condition holds.
func Await(ctx context.Context, c Conn, holds func(State) bool) error {
	for pause := time.Millisecond; ; pause = min(2*pause, 50*time.Millisecond) {
		state, err := c.State(ctx)
		if err == nil && holds(state) || err != nil && !errors.Is(err, ErrBusy) {
			return err
		}
		if state.Fault != "" {
			return errors.New(state.Fault)
		}
		if err := sleep.For(ctx, pause); err != nil {
			return err
		}
	}
}

// caughtUp waits briefly until a recorded replica of this server has received a position, and reports whether one has.
func (i *instance) caughtUp(ctx context.Context, rec record, at string) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var caught atomic.Bool
	_, _ = i.askAll(ctx, i.recorded(rec), func(c Conn, ctx context.Context) error { // one answer is enough
		return Await(ctx, c, func(s State) bool {
			follows := s.Linked && s.Source == i.s.Address
			if follows && i.covers(s.Received, at) {
				caught.Store(true)
				cancel()
			}
			return !follows
		})
	})
	return caught.Load()
}
