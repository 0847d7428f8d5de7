package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// A server that refuses the agent's login is alive and may be serving clients, so it is degraded and
// keeps running. Its role is then read from pg_control.
//
// The promise holds meanwhile: a primary's synchronous replica and the record both stay as they are.

// loginPause is how long a watch waits after a refused login. The server logs each one.
const loginPause = time.Second

// tooManyConnections is an SQLSTATE (PostgreSQL's manual, "Error Codes").
const tooManyConnections = "53300"

// loginRefusal is the server's answer if it has refused a login by its rules or limits, and otherwise
// nil. Other answers, such as that it cannot read its files, are failures.
func loginRefusal(err error) *pgconn.PgError {
	// Authorization, password, no such database, no right to connect, database closed to connections.
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && slices.Contains([]string{tooManyConnections, "28000", "28P01", "3D000", "42501", "55000"}, e.Code) {
		return e
	}
	return nil
}

// remedy says how the agent gets its login back.
func (s *settings) remedy(refusal *pgconn.PgError) string {
	switch {
	case refusal.Code == tooManyConnections:
		return "close connections, and keep applications from using the slots that are reserved for superusers"
	case strings.HasPrefix(refusal.Code, "28"):
		return fmt.Sprintf(`make "local all %s peer" the first rule in pg_hba.conf and reload the server`, s.user)
	}
	return fmt.Sprintf("allow %s to connect to the database postgres", s.user)
}

// arguments is the command line of a server.
func (r *running) arguments() ([]string, error) {
	words, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", r.pid))
	return strings.Split(string(words), "\x00"), err
}

// isPrimary tells the role of a server that the agent has started, without a login.
func (a *Agent) isPrimary(ctx context.Context, op operation, r *running) (bool, error) {
	args, err := r.arguments()
	if err != nil {
		return false, err
	}
	if !slices.Contains(args, "config_file="+a.ownConfig(op.s)) && !isFile(a.adoptedConfig(op.s)) {
		return false, fmt.Errorf("server %d was started outside the cluster, so it lacks the cluster's settings", r.pid)
	}
	c, err := op.s.control(ctx)
	if err != nil {
		return false, err
	}
	if c.state != "in production" && c.state != "in archive recovery" {
		return false, fmt.Errorf("server %d refuses the login of %s, and its role is unknown: pg_controldata reports the state %q", r.pid, op.s.user, c.state)
	}
	return c.state == "in production", nil
}

// monitorLockedOut is the monitor's answer for a server that has refused the login.
func (a *Agent) monitorLockedOut(ctx context.Context, op operation, r *running, refusal *pgconn.PgError) error {
	primary, err := a.isPrimary(ctx, op, r)
	if err != nil {
		return err
	}
	code, effect := agents.Degraded, "this replica cannot be promoted"
	failure := op.hold.view.usurper.Now()
	if primary {
		code, effect = agents.DegradedMaster, "commits may hang if a replica fails"
	} else {
		failure = op.hold.view.astray()
	}
	if failure != "" {
		return errors.New(failure)
	}
	return replicated.Says(code, "the server runs, but refuses the agent's login (%s): %s; until then %s", refusal.Message, op.s.remedy(refusal), effect)
}

// maintainLockedOut does what a watch can do without a login.
func (a *Agent) maintainLockedOut(ctx context.Context, op operation, r *running, refusal *pgconn.PgError, tell func(string, ...any)) error {
	op.hold.mu.Lock()
	defer op.hold.mu.Unlock()
	primary, err := a.isPrimary(ctx, op, r)
	if err != nil {
		return err
	}
	if !primary {
		_, err := a.command(op.s, r, orders{follow: a.leader(ctx, op, true), waits: nobody})
		if refusal.Code == tooManyConnections { // a slot may be free for a promotion, at the latest after a restart
			return err
		}
		return errors.Join(err, a.instance(op).Score(ctx, ""))
	}
	if ok, err := a.legitimate(ctx, op, tell); !ok {
		return err
	}
	rec, err := a.record(op.s)
	if err != nil || rec.Primary != op.Node {
		return err
	}
	if op.s.replication == Async && len(rec.May) > 0 { // their lag is no longer known
		rec.May = nil
		err = a.write(ctx, op.s, rec)
	}
	return errors.Join(err, a.instance(op).Score(ctx, replicated.PrimaryScore), a.instance(op).Serves(ctx, true))
}
