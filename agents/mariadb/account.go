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
//
// chosen means that an operator has chosen this data. It may be a backup with an older password, so an account like
// the agent's own gets the current one.
func (c session) makeAccount(ctx context.Context, s settings, chosen bool) error {
	if !s.makesUser || s.replPass == "" {
		return nil
	}
	once := sha1.Sum([]byte(s.replPass))
	user, hash := mysqlconn.Literal(s.replUser), fmt.Sprintf("'*%X'", sha1.Sum(once[:]))
	row, err := c.row(ctx, "SELECT COUNT(*) AS n, SUM(Host = '%' AND JSON_VALUE(Priv, '$.plugin') = 'mysql_native_password' AND "+
		"JSON_VALUE(Priv, '$.authentication_string') <> "+hash+") AS outdated FROM mysql.global_priv WHERE User = "+user)
	switch {
	case err != nil:
		return err
	case row["n"] == "0":
		return c.exec(ctx, fmt.Sprintf("GRANT %s ON *.* TO %s@'%%' IDENTIFIED BY PASSWORD %s", replicaRights, user, hash))
	case chosen && row["outdated"] == "1":
		return c.exec(ctx, fmt.Sprintf("SET PASSWORD FOR %s@'%%' = %s", user, hash))
	}
	return nil
}
