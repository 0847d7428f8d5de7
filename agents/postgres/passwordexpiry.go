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
	return fmt.Sprintf("the password of %s %s (valid until %s), which blocks replica logins; run on the primary: ALTER ROLE %s VALID UNTIL 'infinity'", role, state, until, role)
}

// md5Password describes a replication password that is stored as md5, the default up to version 13, while
// pg_hba.conf asks for SCRAM. Without that fault it is "".
func (c session) md5Password(ctx context.Context, s settings) string {
	row, err := c.row(ctx, 1, "SELECT quote_ident(rolname) FROM pg_authid WHERE rolpassword LIKE 'md5%' AND rolname = E"+literal(s.replUser)+
		" AND EXISTS (SELECT FROM pg_hba_file_rules WHERE auth_method = 'scram-sha-256' AND 'replication' = ANY(database) AND type <> 'local'"+
		" AND (rolname::text = ANY(user_name) OR 'all' = ANY(user_name) AND address NOT IN ('127.0.0.1', '::1')))")
	if err != nil {
		return ""
	}
	return "replicas cannot log in with an md5 password; on this node, run: SET password_encryption = 'scram-sha-256'; ALTER ROLE " + row[0] + " PASSWORD '…'"
}

// passwordHint explains a refused password. The server does not tell a client that it has expired.
func passwordHint(err error) string {
	if refusal := loginRefusal(err); refusal != nil && refusal.Code == "28P01" {
		return ": replication-password is wrong on this node, or the role's password has expired (VALID UNTIL) or is stored as md5"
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
