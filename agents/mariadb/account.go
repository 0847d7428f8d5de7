package mariadb

import (
	"context"
	"crypto/sha1"
	"fmt"

	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
)

// replicaRights are those for following a primary, and for copying its data.
const replicaRights = "SELECT, RELOAD, PROCESS, LOCK TABLES, SHOW VIEW, EVENT, TRIGGER, EXECUTE, REPLICATION SLAVE, BINLOG MONITOR, SLAVE MONITOR"

// makeAccount gives the first primary the account for its replicas, unless it has one of that name. The binary log
// gets the hash of the password, as mysql_native_password makes it.
func (c session) makeAccount(ctx context.Context, s settings) error {
	if !s.makesUser || s.replPass == "" {
		return nil
	}
	row, err := c.row(ctx, "SELECT COUNT(*) AS n FROM mysql.global_priv WHERE User = "+mysqlconn.Literal(s.replUser))
	if err != nil || row["n"] != "0" {
		return err
	}
	once := sha1.Sum([]byte(s.replPass))
	return c.exec(ctx, fmt.Sprintf("GRANT %s ON *.* TO %s@'%%' IDENTIFIED BY PASSWORD '*%X'", replicaRights, mysqlconn.Literal(s.replUser), sha1.Sum(once[:])))
}
