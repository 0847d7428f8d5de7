package mariadb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
)

// Statements such as FLUSH get a GTID on a replica, although they change no data. The primary then uses the same number,
// and replication stops. MariaDB can forget a GTID only together with the whole binary log.
//
// Invariant: the agent resets a replica's binary log only if the primary has every transaction in it that changes data.

var harmless = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile("(?i)^(use `[^`]*`; )?(FLUSH|(ANALYZE|OPTIMIZE)\\s+TABLES?)\\s")
})

// harmlessErrants returns a replica's gtid_binlog_pos if only such statements keep it from replicating, or else "".
func (a *Agent) harmlessErrants(ctx context.Context, op operation, c session, n Node, now standing) string {
	if now.Extra == "" || now.Position == op.hold.harmful || op.LeftAlone != nil && op.LeftAlone() {
		return ""
	}
	source, err := op.s.remote(ctx, n)
	if err != nil {
		return ""
	}
	defer source.close()
	row, err1 := c.row(ctx, "SELECT @@GLOBAL.gtid_slave_pos AS applied, @@GLOBAL.gtid_binlog_pos AS logged")
	applied, err2 := parseGTIDs(row["applied"])
	own, err3 := c.lineage(ctx)
	theirs, err4 := source.lineage(ctx)
	if cmp.Or(err1, err2, err3, err4) != nil || own.compare(theirs, n.Name).Extra == "" {
		return ""
	}
	if own.last = applied; own.compare(theirs, n.Name).Extra != "" { // the position after a reset
		return ""
	}
	ok, err := c.harmlessAfter(ctx, applied.position())
	if err == nil && !ok {
		op.hold.harmful = now.Position
	}
	if err != nil || !ok {
		return ""
	}
	return row["logged"]
}

// harmlessAfter reports whether the binary log has all transactions after a position, and none of them changes data.
func (c session) harmlessAfter(ctx context.Context, applied position) (bool, error) {
	logs, err := c.rows(ctx, "SHOW BINARY LOGS")
	for _, log := range slices.Backward(logs) {
		name := mysqlconn.Literal(log["Log_name"])
		if ok, err := c.harmlessIn(ctx, name, applied); err != nil || !ok {
			return false, err
		}
		row, err := c.row(ctx, "SELECT at, at IS NULL AS unknown FROM (SELECT BINLOG_GTID_POS("+name+", 4) AS at) AS t")
		if err != nil || row["unknown"] != "0" {
			return false, err
		}
		if start, err := parsePosition(row["at"]); err != nil || applied.Covers(start) {
			return err == nil, err
		}
	}
	return false, err
}

func (c session) harmlessIn(ctx context.Context, log string, applied position) (bool, error) {
	events, err := c.db.QueryContext(ctx, "SHOW BINLOG EVENTS IN "+log+" LIMIT 18446744073709551615")
	if err != nil {
		return false, err
	}
	defer events.Close()
	for errant := false; events.Next(); {
		var kind, info string
		var ignored any
		if err := events.Scan(&ignored, &ignored, &kind, &ignored, &ignored, &info); err != nil {
			return false, err
		}
		switch kind {
		case "Format_desc", "Start_encryption", "Gtid_list", "Binlog_checkpoint", "Rotate", "Stop":
		case "Gtid":
			_, id, _ := strings.Cut(info, "GTID ")
			id, _, _ = strings.Cut(id, " ")
			at, err := parsePosition(id)
			errant = err != nil || id == "" || !applied.Covers(at)
		default:
			if errant && (kind != "Query" || !harmless().MatchString(info)) {
				return false, nil
			}
		}
	}
	return true, events.Err()
}

// dropErrants resets the binary log if it still ends at a position. The relay log goes too, so the server gets a new run.
func (a *Agent) dropErrants(ctx context.Context, op operation, logged string) error {
	c, err := pin(ctx, "root", "", "unix", op.s.socket, "lock_wait_timeout=1")
	if err != nil {
		return err
	}
	defer c.close()
	if err := c.exec(ctx, "STOP SLAVE"); err != nil {
		return err
	}
	if err := cmp.Or(a.ended(ctx, op), c.exec(ctx, "RESET SLAVE ALL", "FLUSH TABLES WITH READ LOCK")); err != nil {
		return err
	}
	if now, err := c.value(ctx, "SELECT @@GLOBAL.gtid_binlog_pos"); err != nil || now != logged {
		return cmp.Or(err, errors.New("a client has written meanwhile"))
	}
	if err := c.exec(ctx, "RESET MASTER"); err != nil {
		return err
	}
	op.hold.view.stray(a.partial(op), false)
	op.hold.view.announce(fmt.Sprintf("this replica's binary log was reset, because it ended with statements that change no data (%s); use FLUSH LOCAL on replicas", logged))
	return nil
}
