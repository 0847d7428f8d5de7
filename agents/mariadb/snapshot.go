package mariadb

import (
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
)

// snapshot is the primary's rows at one position of its binary log.
type snapshot struct {
	conn     session // in a transaction
	tables   []table
	position string
	spool    *os.File          // the INSERT statements for the tables without transactions
	digests  map[string]digest // of the tables that were read
}

func takeSnapshot(ctx context.Context, s settings, n Node) (*snapshot, error) {
	c, err := s.source(ctx, n)
	if err != nil {
		return nil, err
	}
	v := &snapshot{conn: c, digests: map[string]digest{}}
	if v.spool, err = os.CreateTemp(s.data, "holdfast-spool"); err == nil {
		err = os.Remove(v.spool.Name())
	}
	if err == nil {
		v.tables, err = c.tables(ctx)
	}
	if err == nil {
		err = v.beginLocked(ctx, s, n)
	}
	if err != nil {
		v.close()
		return nil, err
	}
	return v, nil
}

func (v *snapshot) close() {
	v.conn.close()
	_ = v.spool.Close() // it has no name any more
}

// beginLocked begins the transaction. That does not cover MyISAM and its like, so such tables are
// locked before, and read into the spool at once.
func (v *snapshot) beginLocked(ctx context.Context, s settings, n Node) error {
	var locks []string
	for _, t := range v.tables {
		if t.needsLock() {
			locks = append(locks, t.name+" READ")
		}
	}
	if locks == nil {
		return v.beginComplete(ctx, s, n)
	}
	holder, err := s.source(ctx, n)
	if err != nil {
		return err
	}
	defer holder.close()
	// The timeouts free the primary's tables if this node is lost.
	if err := holder.exec(ctx, "SET SESSION lock_wait_timeout=10, wait_timeout=20, net_write_timeout=20"); err != nil {
		return err
	}
	if _, err := holder.db.ExecContext(ctx, "LOCK TABLES "+strings.Join(locks, ", ")); err != nil {
		return fmt.Errorf("the non-transactional tables cannot be locked: %w", err)
	}
	if err := v.beginComplete(ctx, s, n); err != nil {
		return err
	}
	spool := gob.NewEncoder(v.spool)
	for _, t := range v.tables {
		if t.needsLock() {
			if v.digests[t.name], err = t.inserts(ctx, holder, func(text string) error { return spool.Encode(text) }); err != nil {
				return err
			}
		}
	}
	return nil
}

func (v *snapshot) begin(ctx context.Context) error {
	if err := v.conn.exec(ctx, "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ", "START TRANSACTION WITH CONSISTENT SNAPSHOT"); err != nil {
		return err
	}
	status, err := v.conn.rows(ctx, "SHOW STATUS LIKE 'binlog_snapshot_%'")
	if err != nil {
		return err
	}
	at := map[string]string{}
	for _, row := range status {
		at[strings.ToLower(row["Variable_name"])] = mysqlconn.Literal(row["Value"])
	}
	row, err := v.conn.row(ctx, fmt.Sprintf("SELECT at, at IS NULL AS unknown FROM (SELECT BINLOG_GTID_POS(%s, %s) AS at) AS t", at["binlog_snapshot_file"], at["binlog_snapshot_position"]))
	if err == nil && row["unknown"] != "0" {
		err = errors.New("the snapshot's position is not in the source's binary log")
	}
	v.position = row["at"]
	return err
}

// copyRows fills the empty tables of a server, and reads them back.
func (v *snapshot) copyRows(ctx context.Context, into session) (err error) {
	insert := func(text string) error {
		_, err := into.db.ExecContext(ctx, text)
		return err
	}
	if err := v.replay(insert); err != nil {
		return err
	}
	for _, t := range v.tables {
		if !t.needsLock() {
			if v.digests[t.name], err = t.inserts(ctx, v.conn, insert); err != nil {
				return err
			}
		}
	}
	v.conn.close() // an ALTER TABLE on the primary waits for this
	for _, t := range v.tables {
		if err := t.verify(ctx, into, v.digests[t.name]); err != nil {
			return err
		}
	}
	return nil
}

// verify compares a loaded table with what was read. Rows are loaded in UTC, so a stored column
// that depends on the time zone has to be computed again in the server's own.
func (t table) verify(ctx context.Context, c session, want digest) error {
	got, err := t.read(ctx, c, nil)
	if err == nil && got != want && t.computed != nil && !t.versioned {
		if err := c.exec(ctx, "SET SESSION time_zone=DEFAULT", "ALTER TABLE "+t.name+" FORCE, ALGORITHM=COPY", "SET SESSION "+copying); err != nil {
			return err
		}
		got, err = t.read(ctx, c, nil)
	}
	if err == nil && got != want {
		return fmt.Errorf("the copy of %s differs from the original: %s", t.name, physically)
	}
	return err
}

// replay passes on the statements in the spool.
func (v *snapshot) replay(insert func(string) error) error {
	if _, err := v.spool.Seek(0, io.SeekStart); err != nil {
		return err
	}
	for spool := gob.NewDecoder(v.spool); ; {
		var text string
		if err := spool.Decode(&text); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if err := insert(text); err != nil {
			return err
		}
	}
}
