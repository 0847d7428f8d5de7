package postgres

import (
	"context"
	"fmt"
	"time"
)

// Replicas that are connected stay so when the replication's password expires. Without this check it
// would show only at the next failover, after which the new primary would run alone.

// expiry describes a replication password that has expired or will within a week, or is "".
func (c session) expiry(ctx context.Context, s settings) string {
	if s.replPass == "" { // VALID UNTIL applies to passwords only
		return ""
	}
	rows, err := c.rows(ctx, "SELECT quote_ident(rolname), rolvaliduntil, rolvaliduntil < now() FROM pg_roles "+
		"WHERE rolvaliduntil < now() + interval '7 days' AND rolname = E"+literal(s.replUser))
	if err != nil || len(rows) == 0 {
		return ""
	}
	role, until, state := rows[0][0], rows[0][1], "expires"
	if rows[0][2] == "t" {
		state = "has expired"
	}
	return fmt.Sprintf("the password of %s %s (valid until %s), and no replica can connect again; run on the primary: ALTER ROLE %s VALID UNTIL 'infinity'", role, state, until, role)
}

// passwordHint explains a refused password. The server does not tell a client that it has expired.
func passwordHint(err error) string {
	if refusal := loginRefusal(err); refusal != nil && refusal.Code == "28P01" {
		return ": replication-password is wrong on this node, or the role's password has expired (VALID UNTIL)"
	}
	return ""
}

// primaryError says why the primary's server did not answer.
type primaryError struct {
	node  string
	cause error
}

func (e primaryError) Error() string {
	return fmt.Sprintf("the primary on %s: %s%s", e.node, inWords(e.cause), passwordHint(e.cause))
}

func (e primaryError) Unwrap() error { return e.cause }

// shutOut is why the primary refuses this node's password, or "". A replica that is connected does not
// notice that the role's password was changed.
func (a *Agent) shutOut(ctx context.Context, op operation) string {
	if a.cfg.Cluster == nil {
		return ""
	}
	rec, err := a.record(op.s)
	if err != nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, min(op.Timeout/4, time.Second))
	defer cancel()
	if _, _, err := a.primary(ctx, op, rec); passwordHint(err) != "" {
		return err.Error()
	}
	return ""
}
