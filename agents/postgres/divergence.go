package postgres

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
)

// sameLog says whether the last checkpoint of data at rest stands in the primary's log as well.
//
// A replica that was started by hand as a primary stays on its timeline. Neither timeline nor position shows that, and
// pg_rewind finds nothing to do. Such a server would follow the primary from that position on, with different data. A
// checkpoint record holds its time, so no two are alike.
func (a *Agent) sameLog(ctx context.Context, op operation, n Node, c control) (bool, error) {
	conn, err := a.visit(ctx, op, n)
	if err != nil {
		return false, err
	}
	defer conn.close()
	row, err := conn.row(ctx, 2, fmt.Sprintf("SELECT file_name, file_offset FROM pg_walfile_name_offset('%s')", c.end))
	if err != nil {
		return false, err
	}
	var offset int64
	if _, err := fmt.Sscan(row[1], &offset); err != nil || len(row[0]) != 24 {
		return false, fmt.Errorf("cannot parse the WAL file location of %s: %q", c.end, row)
	}
	here, there := fmt.Sprintf("%08X%s", c.timeline, row[0][8:]), row[0] // a new timeline begins with a copy of the segment in which it left the old one
	mine, err := recordAt(filepath.Join(op.s.data, "pg_wal", here), offset)
	if err != nil {
		return false, err
	}
	read := func(name string) string {
		return fmt.Sprintf("pg_read_binary_file('pg_wal/%s', %d, %d, true)", name, offset, len(mine))
	}
	row, err = conn.row(ctx, 1, fmt.Sprintf("SELECT encode(coalesce(%s, %s), 'hex')", read(there), read(here)))
	return err == nil && row[0] == hex.EncodeToString(mine), err
}

// recordAt reads a record of the log. It begins with its length (XLogRecord, xl_tot_len).
func recordAt(path string, offset int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	head := make([]byte, 4)
	if _, err := f.ReadAt(head, offset); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	length := binary.NativeEndian.Uint32(head)
	if length < 24 || length > 4096 {
		return nil, fmt.Errorf("%s has no record at %d", path, offset)
	}
	record := make([]byte, length)
	n, _ := f.ReadAt(record, offset) // it may go on in the next segment
	return record[:n], nil
}

// visit connects to another node's server as the user for replication.
func (a *Agent) visit(ctx context.Context, op operation, n Node) (session, error) {
	cfg, err := base(n.Address, a.port(op.s), op.s.replUser)
	if err != nil {
		return session{}, err
	}
	cfg.Password = op.s.replPass
	cfg.RuntimeParams["default_transaction_isolation"] = isolation
	return open(ctx, cfg)
}
