package mysql

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
)

// The binary log is read through the server, because its files may be encrypted.

type logPosition struct{ file, offset string }

func (c *conn) events(ctx context.Context, from logPosition, limit int) ([]map[string]string, error) {
	return c.rows(ctx, fmt.Sprintf("SHOW BINLOG EVENTS IN %s FROM %s LIMIT %d", mysqlconn.Literal(from.file), from.offset, limit))
}

// firstEvent is the offset after a file's magic number.
const firstEvent = "4"

// logsWith returns the names of the files that contain a set, the oldest first, or nil if a GTID is in none.
// manual means that one of them was written with another server_id than the agent sets.
func (c *conn) logsWith(ctx context.Context, set string) (names []string, manual bool, err error) {
	var d Dialect
	logs, err1 := c.rows(ctx, "SHOW BINARY LOGS")
	v, err2 := c.row(ctx, "SELECT GTID_SUBTRACT(@@GLOBAL.gtid_executed, @@GLOBAL.gtid_purged) AS logged")
	if err := errors.Join(err1, err2); err != nil || !d.Covers(v["logged"], set) {
		return nil, false, err
	}
	for _, log := range slices.Backward(logs) {
		head, err := c.events(ctx, logPosition{log["Log_name"], firstEvent}, 2)
		if err != nil {
			return nil, false, err
		}
		if len(head) < 2 || head[1]["Event_type"] != "Previous_gtids" { // a crash may leave an empty file
			continue
		}
		if here := d.Subtract(set, head[1]["Info"]); here != "" {
			names = slices.Insert(names, 0, log["Log_name"])
			manual = manual || head[0]["Server_id"] != fmt.Sprint(mysqlconn.ServerID(c.s.Node))
			if set = d.Subtract(set, here); set == "" {
				return names, manual, nil
			}
		}
	}
	return nil, false, nil
}

func (c *conn) Logged(ctx context.Context, set string) (bool, error) {
	names, manual, err := c.logsWith(ctx, set)
	return names != nil && !manual, err
}

// mark notes the end of the log, so that Harmless need not read a large file from its beginning.
func (c *conn) mark(ctx context.Context) error {
	logs, err := c.rows(ctx, "SHOW BINARY LOGS")
	if n := len(logs) - 1; n >= 0 {
		c.marks = [2]logPosition{c.marks[1], {logs[n]["Log_name"], logs[n]["File_size"]}}
	}
	return err
}

// maintenance matches the statements that a read-only server logs, and those of an empty transaction.
var maintenance = regexp.MustCompile("(?is)^(use `[^`]*`; )?\\s*(/\\*[^!+].*?\\*/\\s*)?((flush|analyze|optimize)\\s|(begin|commit)$)")

// searchTime limits Harmless, which delays the other work of the watch.
const searchTime = 2 * time.Second

func (c *conn) Harmless(ctx context.Context, set string) (bool, error) {
	names, _, err := c.logsWith(ctx, set)
	var starts []logPosition
	for _, name := range slices.Backward(names) {
		if name == c.marks[0].file {
			starts = append(starts, c.marks[0])
		}
		starts = append(starts, logPosition{name, firstEvent})
	}
	var d Dialect
	for until := time.Now().Add(searchTime); len(starts) > 0 && set != "" && err == nil; starts = starts[1:] {
		wanted := false // the events belong to a transaction of the set
		for at := starts[0]; set != "" || wanted; {
			var events []map[string]string
			if events, err = c.events(ctx, at, 2000); len(events) == 0 {
				break
			}
			for _, e := range events {
				switch kind := e["Event_type"]; {
				case strings.HasPrefix(kind, "Gtid"):
					_, id, _ := strings.Cut(strings.TrimSuffix(e["Info"], "'"), "'")
					if wanted = d.Covers(set, id); wanted {
						set = d.Subtract(set, id)
					}
				case wanted && kind != "Rotate" && kind != "Stop" && (kind != "Query" || !maintenance.MatchString(e["Info"])):
					return false, nil
				}
				at.offset = e["End_log_pos"]
			}
			if time.Now().After(until) {
				return false, nil
			}
		}
	}
	return set == "" && err == nil, err
}

// CommitEmpty uses a session of its own, because a commit may wait for a replica until ctx ends.
func (c *conn) CommitEmpty(ctx context.Context, set string) error {
	other, err := dial(ctx, c.s, "")
	if err != nil {
		return err
	}
	defer other.Close()
	for source, intervals := range parseSet(set) {
		for _, i := range intervals {
			for n := i.first; n <= i.last; n++ {
				if err := other.commitEmpty(ctx, source, n); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (c *conn) commitEmpty(ctx context.Context, source string, n uint64) error {
	return c.exec(ctx, "SET gtid_next="+mysqlconn.Literal(fmt.Sprint(source, ":", n)), "BEGIN", "COMMIT", "SET gtid_next=AUTOMATIC")
}

// Importing finds nothing if the administrator has turned the Performance Schema off.
func (c *conn) Importing(ctx context.Context) (bool, error) {
	row, err := c.row(ctx, `SELECT 1 FROM performance_schema.threads JOIN performance_schema.variables_by_thread USING (thread_id)
		WHERE variable_name='sql_log_bin' AND variable_value='OFF' AND name='thread/sql/one_connection' AND processlist_id<>CONNECTION_ID() LIMIT 1`)
	return row != nil, err
}

func (c *conn) Differs() mysqlconn.Difference { return c.drift.Found() }

// Sample uses sessions of its own, because it changes their variables, and a cancelled query ends its session.
func (c *conn) Sample(ctx context.Context, address, password string) error {
	s := c.s
	own, err := dial(ctx, s, "")
	if err != nil {
		return err
	}
	defer own.Close()
	s.Password = password
	source, err := dial(ctx, s, address)
	if err != nil {
		return err
	}
	defer source.Close()
	return c.drift.Sample(ctx, mysqlconn.Pair{Own: own.session, Source: source.session, CatchUp: func(ctx context.Context) error {
		at, err := source.row(ctx, "SELECT @@GLOBAL.gtid_executed AS executed")
		if err != nil {
			return err
		}
		wait, err := own.row(ctx, "SELECT WAIT_FOR_EXECUTED_GTID_SET("+mysqlconn.Literal(at["executed"])+", 0.5) AS late")
		if err == nil && wait["late"] != "0" {
			err = errors.New("the replica is behind")
		}
		return err
	}})
}
