package postgres

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"syscall"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// deaf describes a running server that does not listen at its node's address, or is "".
func (a *Agent) deaf(ctx context.Context, op operation) string {
	address, needed := a.instance(op).Address()
	if !needed {
		return ""
	}
	at := net.JoinHostPort(address, a.port(op.s))
	if !errors.Is(probe(ctx, at), syscall.ECONNREFUSED) {
		return ""
	}
	return fmt.Sprintf("clients and replicas cannot connect to this server, as %s refuses connections: in %s, set listen_addresses = '*'; then %s",
		at, op.s.configFile(), a.instance(op).HowToRestart())
}

// probe opens a connection and closes it. The server does not log one that sends nothing.
func probe(ctx context.Context, address string) error {
	conn, err := (&net.Dialer{Timeout: replicated.ReachWithin}).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return conn.Close()
}

// tryReplicas connects from a primary to its replicas, as it would have to after a switch. A replica
// that starts or stops meanwhile does not count.
func (a *Agent) tryReplicas(ctx context.Context, op operation, c session) {
	if a.cfg.Cluster == nil {
		return
	}
	const question = "SELECT application_name, pid FROM pg_stat_replication WHERE state = 'streaming'"
	before, err := c.rows(ctx, question)
	if err != nil {
		return
	}
	brief, cancel := context.WithTimeout(ctx, op.Timeout/4)
	defer cancel()
	unreached := map[string]string{}
	for _, row := range before {
		n, member := a.node(row[0])
		if !member || !n.Online || n.Name == op.Node {
			continue
		}
		why := a.tryServer(brief, op, n)
		if brief.Err() != nil {
			return
		}
		if why == "" {
			continue
		}
		if after, _ := c.rows(ctx, question); slices.ContainsFunc(after, func(r []string) bool { return slices.Equal(r, row) }) {
			unreached[n.Name] = why
		}
	}
	if err := a.instance(op).TellUnreached(ctx, unreached); err != nil {
		op.log.Debug("cannot report the reachability of the replicas to the cluster", "error", err)
	}
}

// tryServer is why this node could not follow another one's server or be rewound from it, or "".
func (a *Agent) tryServer(ctx context.Context, op operation, n Node) string {
	if err := probe(ctx, net.JoinHostPort(n.Address, a.port(op.s))); err != nil {
		return replicated.NoConnection(err)
	}
	ctx, cancel := context.WithTimeout(ctx, replicated.ReachWithin/2)
	defer cancel()
	c, err := op.s.remote(ctx, n.Address, a.port(op.s))
	if err == nil {
		c.close()
		c, err = a.visit(ctx, op, n)
	}
	if err == nil {
		c.close()
	}
	if invalid, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return invalid.Error()
	}
	if refusal := loginRefusal(err); refusal != nil && refusal.Code == "28000" { // a wrong password is this node's fault
		return refusal.Message + ": correct pg_hba.conf on that node, and run SELECT pg_reload_conf()"
	}
	return ""
}

const listenEverywhere = "listen_addresses = '*'"

// notServing describes a primary that does not listen at its service addresses, or is "". Replicas are compared with it.
func (a *Agent) notServing(ctx context.Context, op operation, c session) string {
	row, err := c.row(ctx, 2, "SELECT current_setting('listen_addresses'), "+
		"coalesce((SELECT setting FROM pg_file_settings WHERE lower(name) = 'listen_addresses' ORDER BY seqno DESC LIMIT 1), 'localhost')")
	if err != nil {
		return ""
	}
	return a.instance(op).NotServing(row[0], row[1], listenEverywhere)
}
