package postgres

import (
	"cmp"
	"context"
	"errors"

	"github.com/jackc/pgx/v5/pgconn"
)

// examine brings the [replicated.Flaws] up to date, and returns the gravest.
func (a *Agent) examine(ctx context.Context, op operation, c session, primary bool) string {
	seen := &op.hold.view
	seen.Deaf.Set(ctx, a.deaf(ctx, op))
	seen.Doomed.Set(ctx, a.nextStart(ctx, op, c))
	if primary {
		seen.Unlike.Set(ctx, "")
		a.tryReplicas(ctx, op, c)
		return cmp.Or(a.instance(op).Flaw(), a.notServing(ctx, op, c))
	}
	if a.cfg.Cluster != nil {
		brief, cancel := context.WithTimeout(ctx, op.Timeout/4)
		defer cancel()
		_ = a.instance(op).TryPrimary(brief, func(n Node) string { return a.tryServer(brief, op, n) }) // the next monitor tells it
		mine, theirs, node, err := a.offers(ctx, op, c, false)
		if why := mine.shutsOut(theirs, node); err == nil && why != "" {
			seen.Unlike.Set(ctx, "clients may fail after a switch to this node: "+why)
		} else if !errors.Is(err, context.DeadlineExceeded) { // a slow primary changes nothing
			seen.Unlike.Set(ctx, "")
		}
	}
	return a.instance(op).Flaw()
}

// unlikePrimary is the remark on how a running replica differs from the primary, or "".
func (a *Agent) unlikePrimary(ctx context.Context, op operation) string {
	r, err := look(op.s.data)
	if err != nil || r == nil || a.cfg.Cluster == nil {
		return ""
	}
	c, err := op.s.local(ctx, r)
	if err != nil {
		return ""
	}
	defer c.close()
	mine, theirs, node, err := a.offers(ctx, op, c, true)
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.Code == "42501" { // insufficient privilege
		return op.s.replUser + " is not a superuser, so this node's configuration is not compared with the primary's, and pg_rewind may fail"
	}
	if err != nil {
		return ""
	}
	return mine.lacks(theirs, node)
}
