package mariadb

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
)

// read_only does not hold for an account with READ_ONLY ADMIN, which ALL on *.* includes. Its commit on a
// replica is confirmed and reaches no other node; the replica then can not follow, and may be copied anew.
//
// Invariant: such a copy leaves the binary logs with the replica's own transactions in DATA.kept.*.

// diverged says whether a replication has stopped at transactions that the primary lacks.
func diverged(status map[string]string) bool {
	return status["Last_SQL_Errno"] == "1950" || // ER_GTID_STRICT_OUT_OF_ORDER
		strings.Contains(status["Last_IO_Error"], "not in the master's binlog")
}

// endsWithOwn says whether a node has written one of the last transactions of a GTID position.
func endsWithOwn(position, node string) bool {
	return strings.Contains(position, "-"+strconv.FormatUint(uint64(mysqlconn.ServerID(node)), 10)+"-")
}

// firstOwnLog is the binary log in which the transactions begin that this server has written at its end, or "".
func (c session) firstOwnLog(ctx context.Context, node string) (string, error) {
	at, err := c.value(ctx, "SELECT @@GLOBAL.gtid_binlog_pos")
	if err != nil || !endsWithOwn(at, node) {
		return "", err
	}
	logs, err := c.rows(ctx, "SHOW BINARY LOGS")
	first := ""
	for _, log := range slices.Backward(logs) {
		first = log["Log_name"]
		if at, err = c.value(ctx, "SELECT BINLOG_GTID_POS("+mysqlconn.Literal(first)+", 4)"); err != nil || !endsWithOwn(at, node) {
			break
		}
	}
	return first, err
}

// linkOwnLogs gives those logs second names that are not the database's, so that they are set aside
// before a copy. The old data stays whole.
func linkOwnLogs(data, first string) error {
	logs, _ := filepath.Glob(filepath.Join(data, "holdfast-bin.[0-9]*[0-9]"))
	for _, path := range logs {
		if first == "" || filepath.Base(path) < first {
			continue
		}
		if err := os.Link(path, filepath.Join(data, "written-here"+filepath.Ext(path))); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return nil
}

// unrestrained is the remark on accounts that can write on a replica from another machine, or "".
func (a *Agent) unrestrained(ctx context.Context, op operation) string {
	c, err := a.local(ctx, op.s)
	if err != nil {
		return ""
	}
	defer c.close()
	rows, _ := c.rows(ctx, "SELECT GRANTEE FROM information_schema.USER_PRIVILEGES WHERE PRIVILEGE_TYPE = 'READ_ONLY ADMIN' ORDER BY 1")
	var accounts []string
	for _, row := range rows {
		user, host, _ := strings.Cut(strings.ReplaceAll(row["GRANTEE"], "'", ""), "@")
		if user != op.s.replUser && !slices.Contains([]string{"", "localhost", "127.0.0.1", "::1"}, host) {
			accounts = append(accounts, row["GRANTEE"])
		}
	}
	if accounts == nil {
		return ""
	}
	list := strings.Join(accounts, ", ")
	return fmt.Sprintf("%s can write on replicas, where such commits are lost; run on the primary: REVOKE READ_ONLY ADMIN ON *.* FROM %s", list, list)
}
