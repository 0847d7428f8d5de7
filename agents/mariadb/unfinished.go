package mariadb

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// A demotion ends all connections. The server becomes read-only only when their statements are rolled back, and shuts
// down only when their transactions are. That takes about as long as the work did, and meanwhile nobody can write.
//
// Killing the server would be faster. But that damages MyISAM tables, and a newer series can not recover a crashed
// server's data, while a standby is how an upgrade begins.

const (
	manyRows      = 100_000 // uncommitted ones, whose rollback takes a second or more
	longStatement = 3       // seconds
)

// Unfinished names the work that would hold up the demotion of this node's primary, or is "". It changes nothing,
// and may run beside an operation.
func (a *Agent) Unfinished(ctx context.Context, resource string) string {
	s := a.holds.Of(replicated.BaseName(resource)).latest.Load()
	if s == nil {
		return ""
	}
	c, err := a.local(ctx, *s)
	if err != nil {
		return ""
	}
	defer c.close()
	// A server that does not tell raises no objection: the switch may be the remedy.
	threads, _ := c.threads(ctx)
	open, _ := c.rows(ctx, "SELECT trx_mysql_thread_id AS id, trx_state AS state, trx_rows_modified AS changed FROM information_schema.INNODB_TRX")
	return unfinished(threads, open)
}

// unfinished names the largest transaction if many rows are uncommitted in all, or else the longest statement that writes.
// InnoDB counts no rows for ALTER TABLE, for a load into an empty table, or for other engines.
func unfinished(threads []thread, open []map[string]string) string {
	byID := map[string]map[string]string{}
	for _, trx := range open {
		byID[trx["id"]] = trx
	}
	var largest, longest string
	var rows, most, seconds int
	for _, t := range threads {
		if !t.isClient() {
			continue
		}
		who, trx := fmt.Sprintf("connection %s of %s", t["Id"], plain.Line(t["User"], 24)), byID[t["Id"]]
		changed, _ := strconv.Atoi(trx["changed"]) // 0 without a transaction
		if rows += changed; changed > most {
			most, largest = changed, fmt.Sprintf("%s has %d uncommitted rows", who, changed)
			if trx["state"] == "ROLLING BACK" {
				largest = fmt.Sprintf("%s is rolling back %d rows", who, changed)
			}
		}
		took, _ := strconv.Atoi(t["Time"])
		waits := strings.HasPrefix(t["State"], "Waiting for ") || trx["state"] == "LOCK WAIT"
		if verb := writingVerb(t["Info"]); verb != "" && !waits && took > seconds {
			seconds, longest = took, fmt.Sprintf("%s has been running %s for %ds", who, verb, took)
		}
	}
	switch {
	case rows >= manyRows:
		return largest
	case seconds >= longStatement:
		return longest
	}
	return ""
}

var writing = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?is)^(?:\s|/\*.*?\*/|(?:--|#)[^\n]*\n|SET\s+STATEMENT\s.*?\sFOR\s)*` +
		`((?:ALTER|CREATE|DROP|OPTIMIZE|REPAIR|TRUNCATE)(?:\s+(?:TABLE|INDEX|DATABASE))?|INSERT|REPLACE|UPDATE|DELETE|LOAD|ROLLBACK)\b`)
})

// writingVerb is the first words of a statement that changes data, or "". The rest may be confidential.
func writingVerb(statement string) string {
	found := writing().FindStringSubmatch(statement)
	if found == nil {
		return ""
	}
	return strings.ToUpper(strings.Join(strings.Fields(found[1]), " "))
}
