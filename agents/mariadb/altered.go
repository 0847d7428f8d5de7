package mariadb

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// A replica confirms commits, and the next primary fetches from it what only it has received. So it has to
// apply all of them, and at once: the agent sets up the replication without a delay and without filters.
// Somebody may add them by hand. A delay is removed again, like any other [session.alteration].
// A filter may have skipped commits by then,
// which no position shows.
//
// Invariant: data that has replicated through a filter is neither promoted nor read, until a copy has replaced it.

// filters are the columns of SHOW SLAVE STATUS that name one, in lower case.
func filters(status map[string]string) []string {
	var set []string
	for _, column := range slices.Sorted(maps.Keys(status)) {
		if strings.HasPrefix(column, "Replicate_") && status[column] != "" {
			set = append(set, strings.ToLower(column))
		}
	}
	return set
}

// dropFilters removes those of the server's configuration, while the replication is stopped.
func (c session) dropFilters(ctx context.Context, op operation) error {
	status, err := c.row(ctx, "SHOW SLAVE STATUS")
	for _, name := range filters(status) {
		op.log.Warn("ignoring a replication filter", "filter", name)
		if err := c.exec(ctx, "SET GLOBAL "+name+"=''"); err != nil {
			return err
		}
	}
	return err
}

// filteredFile names the filters through which the data has replicated. A copy removes it with the server's files.
func filteredFile(s settings) string { return filepath.Join(s.data, "holdfast-filtered") }

// partial is why the data may lack commits that it counts as applied, or "".
func (a *Agent) partial(op operation) string {
	names, err := os.ReadFile(filteredFile(op.s))
	if err != nil {
		return ""
	}
	return fmt.Sprintf("this replica has run with %s, so it may lack rows and must be recopied (if you are sure that no rows were skipped, remove %s)", names, filteredFile(op.s))
}

// alteration is a setting with which a replica could not take over with every commit, or "". Without GTIDs it
// does not say what it has received.
func (c session) alteration(ctx context.Context, status map[string]string) string {
	switch {
	case status["SQL_Delay"] != "0":
		return "MASTER_DELAY"
	case status["Using_Gtid"] == "No":
		return "MASTER_USE_GTID=no"
	}
	if on, _ := c.value(ctx, "SELECT @@GLOBAL.rpl_semi_sync_slave_enabled"); on == "0" { // the next statement meets the same error
		return "rpl_semi_sync_slave_enabled=OFF"
	}
	return ""
}

// stopAltered stops a replication that was given a filter or an alteration, and returns the alteration. [Agent.follow]
// then sets it up again if the data still fits. That drops the relay log, so it waits for a primary, which has the same
// transactions, and the server gets a new run.
func (a *Agent) stopAltered(ctx context.Context, op operation, c session, status map[string]string) (undone string, err error) {
	if status["Slave_SQL_Running"] != "Yes" {
		return "", nil
	}
	if names := filters(status); names != nil {
		if err := replicated.WriteNote(filteredFile(op.s), strings.Join(names, " and "), op.s.user); err != nil {
			return "", err
		}
		return "", c.exec(ctx, "STOP SLAVE")
	}
	undone = c.alteration(ctx, status)
	if undone == "" || op.hold.view.locked.Now() != "" { // the statement would wait for the lock
		return "", nil
	}
	if _, err := a.primary(ctx, op); err != nil {
		return "", nil
	}
	if err := c.exec(ctx, "STOP SLAVE"); err != nil {
		return "", err
	}
	return undone, a.register(ctx, op)
}

// unloggedSchemas describes a server that leaves commits out of its binary log, or is "". Only a restart changes that.
func (a *Agent) unloggedSchemas(ctx context.Context, op operation, c session) string {
	status, _ := c.row(ctx, "SHOW MASTER STATUS") // a server that does not answer fails otherwise
	for _, column := range []string{"Binlog_Do_DB", "Binlog_Ignore_DB"} {
		if status[column] != "" {
			return fmt.Sprintf("the server runs with %s = %s, which excludes data from replication: remove it from %s or its includes, then restart the server",
				strings.ToLower(column), status[column], op.s.configFile())
		}
	}
	return ""
}
