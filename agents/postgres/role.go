package postgres

import (
	"context"
	"fmt"
)

// makeRole gives a database that has never had a primary in this cluster the role for its replicas, unless it has one.
// A role that is dropped later stays dropped. Data that an operator has chosen may be a backup with an older password,
// so its role gets the current one.
func (a *Agent) makeRole(ctx context.Context, op operation, c session) error {
	if !op.s.makesUser || op.s.replPass == "" {
		return nil
	}
	if rec, err := a.record(op.s); err != nil || rec.Primary != "" {
		return err
	}
	row, err := c.row(ctx, 2, "SELECT quote_ident(name), name IN (SELECT rolname FROM pg_roles) FROM (SELECT E"+literal(op.s.replUser)+"::name) AS wanted (name)")
	if err != nil {
		return err
	}
	statement := "CREATE ROLE " + row[0] + " SUPERUSER LOGIN REPLICATION" // pg_rewind needs a superuser
	if row[1] == "t" {
		if !a.instance(op).IsChosen() {
			return nil
		}
		statement = "ALTER ROLE " + row[0]
	}
	// The password stays out of the server's log and statistics. No replica can confirm a commit before it can log in.
	_, err = c.rows(ctx, "SET log_statement = none; SET log_min_error_statement = panic; SET log_min_duration_statement = -1; "+
		"SET pg_stat_statements.track_utility = off; SET synchronous_commit = local; SET password_encryption = 'scram-sha-256'")
	if err == nil {
		_, err = c.rows(ctx, statement+" PASSWORD E"+literal(op.s.replPass))
	}
	if err != nil {
		return fmt.Errorf("cannot set up the role %s: %w", row[0], err)
	}
	op.log.Info("set up the replication role", "role", op.s.replUser)
	return nil
}
