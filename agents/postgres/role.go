package postgres

import (
	"context"
	"fmt"
)

// makeRole gives a database that has never had a primary in this cluster the role for its replicas, unless it has one.
// A role that is dropped later stays dropped.
func (a *Agent) makeRole(ctx context.Context, op operation, c session) error {
	if !op.s.makesUser || op.s.replPass == "" {
		return nil
	}
	if rec, err := a.record(op.s); err != nil || rec.Primary != "" {
		return err
	}
	row, err := c.row(ctx, 2, "SELECT quote_ident(name), name IN (SELECT rolname FROM pg_roles) FROM (SELECT E"+literal(op.s.replUser)+"::name) AS wanted (name)")
	if err != nil || row[1] == "t" {
		return err
	}
	// The password stays out of the server's log and statistics. No replica can confirm a commit before it can log in.
	_, err = c.rows(ctx, "SET log_statement = none; SET log_min_error_statement = panic; SET log_min_duration_statement = -1; "+
		"SET pg_stat_statements.track_utility = off; SET synchronous_commit = local; SET password_encryption = 'scram-sha-256'")
	if err == nil { // pg_rewind needs a superuser
		_, err = c.rows(ctx, "CREATE ROLE "+row[0]+" SUPERUSER LOGIN REPLICATION PASSWORD E"+literal(op.s.replPass))
	}
	if err != nil {
		return fmt.Errorf("cannot create the role %s: %w", row[0], err)
	}
	op.log.Info("created replication role", "role", op.s.replUser)
	return nil
}
