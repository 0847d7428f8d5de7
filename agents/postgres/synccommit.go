package postgres

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// synchronous_standby_names makes a commit wait for a replica's disk only if synchronous_commit is "on" or
// "remote_apply" (PostgreSQL's manual, "Write Ahead Log"). So unless replication is async, the agent sets
// one of the two for the server. Sessions, roles and databases can still choose less for themselves.

// commitLevel is the server's synchronous_commit, or "" where its own configuration decides.
func (s *settings) commitLevel() string {
	switch {
	case s.replication == Async:
		return ""
	case strings.EqualFold(settingIn(s.configFile(), "synchronous_commit", 0), "remote_apply"):
		return "remote_apply"
	}
	return "on"
}

// enforceCommitLevel keeps a primary's synchronous_commit up to date between changes of roles.
func (a *Agent) enforceCommitLevel(ctx context.Context, op operation, c session, r *running) error {
	old, err := os.ReadFile(a.ownConfig(op.s))
	if err != nil {
		return err
	}
	if _, rest, ok := strings.Cut(string(old), "\n"+firstOrder); ok {
		changed, err := a.writeConfig(op.s, op.s.preamble()+firstOrder+rest)
		if err == nil && changed {
			err = syscall.Kill(r.pid, syscall.SIGHUP)
		}
		if err != nil {
			return err
		}
	}
	altered := strings.ToLower(settingIn(filepath.Join(op.s.data, "postgresql.auto.conf"), "synchronous_commit", 0))
	if op.s.replication == Async || slices.Contains([]string{"", "on", "true", "yes", "1", "remote_apply"}, altered) {
		return nil
	}
	return c.resetAltered(ctx, op, "synchronous_commit")
}
