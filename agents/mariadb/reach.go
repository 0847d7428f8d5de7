package mariadb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"syscall"

	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// Servers are probed with a full login, because MariaDB blocks a host whose connections end before that
// (max_connect_errors).

// deaf describes a running server that does not listen at its node's address, or is "".
func (a *Agent) deaf(ctx context.Context, op operation) string {
	address, needed := a.instance(op).Address()
	if !needed || !errors.Is(op.s.probe(ctx, Node{Address: address}), syscall.ECONNREFUSED) {
		return ""
	}
	return fmt.Sprintf("clients and replicas cannot connect to this server, as %s refuses connections: set %s; then %s",
		net.JoinHostPort(address, op.s.port), op.s.bindEverywhere(), a.instance(op).HowToRestart())
}

// probe is the error of a server that can not be reached. One that refuses the login is reached.
func (s *settings) probe(ctx context.Context, n Node) error {
	ctx, cancel := context.WithTimeout(ctx, replicated.ReachWithin)
	defer cancel()
	c, err := s.remote(ctx, n)
	if err == nil {
		c.close()
	}
	if e, ok := errors.AsType[*net.OpError](err); ok && e.Op == "dial" {
		return e
	}
	return nil
}

// inTheWay says whether this replica only keeps another one from taking over: the next primary has to
// ask every replica that confirms commits.
func (a *Agent) inTheWay(op operation) bool {
	if op.hold.view.Deaf.String() == "" {
		return false
	}
	rec, err := a.record(op.s)
	return err == nil && rec.Primary != op.Node && slices.ContainsFunc(a.instance(op).Runs(), func(r string) bool {
		return replicated.NodeOf(r) != rec.Primary && a.instance(op).Flagged(replicated.NodeOf(r), "serves")
	})
}

// blocked is why no replica could take over, as the primary has not reached one of them, or "".
func (a *Agent) blocked(op operation) string {
	if a.cfg.Cluster == nil {
		return ""
	}
	rec, _ := a.record(op.s) // without one nobody is unreached
	for _, r := range a.instance(op).Runs() {
		if why := a.instance(op).Unreached(replicated.NodeOf(r)); why != "" && replicated.NodeOf(r) != rec.Primary {
			return why
		}
	}
	return ""
}

// tryReplicas connects from a primary to its replicas, as the next primary would have to. A replica
// that starts or stops meanwhile does not count.
func (a *Agent) tryReplicas(ctx context.Context, op operation, c session) {
	if a.cfg.Cluster == nil {
		return
	}
	connected := func(node string) bool {
		n, known := replicated.Find(a.cfg.Cluster, node)
		rows, _ := c.rows(ctx, "SHOW SLAVE HOSTS")
		return known && n.Online && slices.ContainsFunc(rows, func(row map[string]string) bool {
			return row["Server_id"] == strconv.FormatUint(uint64(mysqlconn.ServerID(node)), 10)
		})
	}
	brief, cancel := context.WithTimeout(ctx, op.Timeout/4)
	defer cancel()
	unreached := map[string]string{}
	runs := a.instance(op).Runs()
	failures := make([]error, len(runs))
	var tries sync.WaitGroup // one that is silent must not use up the time of the next
	for i, r := range runs {
		if n, _ := replicated.Find(a.cfg.Cluster, replicated.NodeOf(r)); connected(n.Name) {
			tries.Go(func() {
				if op.s.probe(brief, n) != nil {
					_ = sleep.For(brief, beatEvery) // a server that shuts down stops listening first
					failures[i] = op.s.probe(brief, n)
				}
			})
		}
	}
	tries.Wait()
	for i, r := range runs {
		if failures[i] != nil && connected(replicated.NodeOf(r)) {
			unreached[replicated.NodeOf(r)] = replicated.NoConnection(failures[i])
		}
	}
	if err := a.instance(op).TellUnreached(ctx, unreached); err != nil {
		op.log.Debug("cannot report the reachability of the replicas to the cluster", "error", err)
	}
}

const listenEverywhere = "bind-address = 0.0.0.0"

// notServing describes a primary that does not listen at its service addresses, or is "". Replicas are compared with it.
func (a *Agent) notServing(ctx context.Context, op operation, c session) string {
	now, err := c.value(ctx, "SELECT @@GLOBAL.bind_address")
	last := op.hold.verdict.Load()
	if err != nil || last == nil {
		return ""
	}
	return a.instance(op).NotServing(cmp.Or(now, "*"), cmp.Or(bindAddress(last.options), "*"), listenEverywhere)
}
