package hosts_test

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// prepareTwoPrimaries is what the example asks for on each node, with memory for a test. Its
// arguments are the node's number and the other one's address.
const prepareTwoPrimaries = `set -e
cat >/etc/mysql/mariadb.conf.d/70-test.cnf <<END
[mariadbd]
bind-address = 0.0.0.0
innodb_buffer_pool_size = 32M
log-bin = binlog
server-id = $0
gtid-domain-id = $0
auto-increment-offset = $0
auto-increment-increment = 2
sync-binlog = 1
rpl-semi-sync-master-enabled = ON
rpl-semi-sync-master-wait-point = AFTER_SYNC
rpl-semi-sync-master-timeout = 1000
rpl-semi-sync-slave-enabled = ON
slave-net-timeout = 4
END
systemctl start mariadb
mariadb <<END
SET sql_log_bin = 0;
CREATE USER replicator@'%' IDENTIFIED BY 'secret';
GRANT REPLICATION SLAVE ON *.* TO replicator@'%';
CREATE DATABASE shop;
CREATE TABLE shop.written (id int);
GRANT ALL ON shop.* TO app@'%' IDENTIFIED BY 'secret';
CHANGE MASTER TO MASTER_HOST='$1', MASTER_USER='replicator', MASTER_PASSWORD='secret', MASTER_CONNECT_RETRY=1, MASTER_USE_GTID=slave_pos;
END
systemctl stop mariadb`

// TestTwoPrimaries: the host with the address is killed and comes back while a client writes.
// Nobody has to help, nothing that was confirmed is lost, and both servers have the same in the end.
func TestTwoPrimaries(t *testing.T) {
	alongside(t)
	if _, err := os.Stat("/usr/sbin/mariadbd"); err != nil {
		testenv.Missing(t, "needs MariaDB (package mariadb-server)")
	}
	text, err := os.ReadFile("../../examples/mariadb-two-primaries/mariadb.hcl")
	if err != nil {
		t.Fatal(err)
	}
	c := newClusterOn(t, hosts.Config{Count: 2, Links: 1, WithClient: true})
	mustExec(t, c.lab, "n1", "bash", "-c", prepareTwoPrimaries, "1", c.lab.Address("n2", 0).String())
	mustExec(t, c.lab, "n2", "bash", "-c", prepareTwoPrimaries, "2", c.lab.Address("n1", 0).String())
	c.configure("", strings.Replace(string(text), "192.0.2.106/24", "10.77.0.100/24", 1))
	mishaps := []mishap{{hostKilled, 8 * time.Second}, {cutOff, 8 * time.Second}, {processKilled, 6 * time.Second}, {standby, 3 * time.Second}}
	if !full() {
		mishaps = mishaps[:1]
	}
	c.primaryFails(&database{
		resource: "db_ip", process: "mariadbd", connect: connectMariaDB,
		ready:   func(s *api.Status) bool { return c.mayFail(s) && c.replicate() },
		mishaps: mishaps,
	})
	c.await("both have the same rows", 30*time.Second, func(*api.Status) bool {
		const sum = "SELECT COUNT(*), SUM(id) FROM shop.written"
		return mustExec(t, c.lab, "n1", "mariadb", "-NBe", sum) == mustExec(t, c.lab, "n2", "mariadb", "-NBe", sum)
	})
}

// replicate says whether each server follows the other one.
func (c *cluster) replicate() bool {
	for _, name := range c.lab.Hosts() {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		out, err := c.lab.Exec(ctx, name, "mariadb", "-e", `SHOW SLAVE STATUS\G`)
		cancel()
		if err != nil || !strings.Contains(out, "Slave_IO_Running: Yes") || !strings.Contains(out, "Slave_SQL_Running: Yes") {
			return false
		}
	}
	return true
}
