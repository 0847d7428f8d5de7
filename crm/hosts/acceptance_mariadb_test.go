package hosts_test

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// prepareMariaDB is what the manual asks for on each node, with memory for a test.
const prepareMariaDB = `set -e
cat >/etc/mysql/mariadb.conf.d/70-test.cnf <<END
[mariadbd]
bind-address = 0.0.0.0
innodb_buffer_pool_size = 32M
END
if [ "$(hostname)" = n1 ]; then
	systemctl start mariadb
	mariadb <<END
CREATE USER replicator@'%' IDENTIFIED BY 'secret';
GRANT SELECT, RELOAD, PROCESS, LOCK TABLES, SHOW VIEW, EVENT, TRIGGER, EXECUTE, REPLICATION SLAVE, BINLOG MONITOR, SLAVE MONITOR ON *.* TO replicator@'%';
CREATE DATABASE shop;
CREATE TABLE shop.written (id int);
GRANT ALL ON shop.* TO app@'%' IDENTIFIED BY 'secret';
END
	systemctl stop mariadb
else
	rm -rf /var/lib/mysql/*
fi`

// mariaRows is a client's connection.
type mariaRows struct {
	*sql.Conn
	db *sql.DB
}

func connectMariaDB(ctx context.Context, dial dialer) (rows, error) {
	cfg := mysql.NewConfig()
	cfg.User, cfg.Passwd, cfg.DBName = "app", "secret", "shop"
	cfg.Net, cfg.Addr, cfg.DialFunc, cfg.Logger = "tcp", "10.77.0.100:3306", dial, &mysql.NopLogger{}
	connector, err := mysql.NewConnector(cfg)
	if err != nil {
		return nil, err
	}
	db := sql.OpenDB(connector)
	conn, err := db.Conn(ctx)
	if err != nil {
		_ = db.Close()
		return nil, err
	}
	return mariaRows{conn, db}, nil
}

func (c mariaRows) add(ctx context.Context, id int) error {
	_, err := c.ExecContext(ctx, fmt.Sprintf("INSERT INTO written VALUES (%d)", id))
	return err
}

func (c mariaRows) all(ctx context.Context) (ids []string, err error) {
	found, err := c.QueryContext(ctx, "SELECT id FROM written")
	if err != nil {
		return nil, err
	}
	defer found.Close()
	for found.Next() {
		var id string
		if err := found.Scan(&id); err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	return ids, found.Err()
}

func (c mariaRows) close(context.Context) {
	_ = c.Close()
	_ = c.db.Close()
}

// TestMariaDB: whatever happens to a primary, the address serves again soon, what clients were
// told stays, and nobody has to help.
func TestMariaDB(t *testing.T) {
	alongside(t)
	onHosts(t, 2, func(t *testing.T, count int) {
		c, db := mariadbCluster(t, count)
		c.primaryFails(db)
	})
}

// mariadbCluster sets the template up on new hosts.
func mariadbCluster(t *testing.T, count int) (*cluster, *database) {
	t.Helper()
	if _, err := os.Stat(hostsRoot() + "/usr/sbin/mariadbd"); err != nil {
		t.Skip("left out: needs MariaDB (package mariadb-server)")
	}
	text, err := os.ReadFile("../../examples/mariadb-replica/mariadb.hcl")
	if err != nil {
		t.Fatal(err)
	}
	c := newClusterOn(t, hosts.Config{Count: count, Links: 1, WithClient: true})
	t.Log(mustExec(t, c.lab, "n1", "mariadbd", "--version"))
	for _, name := range c.lab.Hosts() {
		mustExec(t, c.lab, name, "bash", "-c", prepareMariaDB)
	}
	c.configure("", strings.NewReplacer("192.0.2.104/24", "10.77.0.100/24", "192.0.2.105/24", "10.77.0.101/24", `secret("replicator")`, `"secret"`).Replace(string(text)))
	return c, &database{
		resource: "db", process: "mariadbd", connect: connectMariaDB,
		ready:   func(s *api.Status) bool { return c.mayFail(s) && c.takesOver() },
		mishaps: []mishap{{hostKilled, 8 * time.Second}, {cutOff, 8 * time.Second}, {processKilled, 6 * time.Second}, {standby, 3 * time.Second}},
	}
}

// takesOver says whether a replica may take over.
func (c *cluster) takesOver() bool {
	client := c.client(c.lab.Hosts()[0])
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	got, err := client.Attribute(ctx, api.Attribute{Name: "mariadb-db"})
	return err == nil && got.Value != nil && strings.Contains(*got.Value, `"whole":true`)
}
