package hosts_test

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// prepareMariaDB gives n1 a database, and each server memory for a test.
const prepareMariaDB = `set -e
cat >/etc/mysql/mariadb.conf.d/70-test.cnf <<END
[mariadbd]
innodb_buffer_pool_size = 32M
END
mkdir -p /etc/systemd/system/mariadb.service.d
printf '[Service]\nEnvironment=TZ=TST-3\n' >/etc/systemd/system/mariadb.service.d/zone.conf
systemctl daemon-reload
if [ "$(hostname)" = n1 ]; then
	systemctl start mariadb
	mariadb <<END
CREATE DATABASE shop;
CREATE TABLE shop.written (id int);
GRANT ALL ON shop.* TO app@'%' IDENTIFIED BY 'secret';
END
	systemctl stop mariadb
else
	rm -rf /var/lib/mysql/* /var/lib/mariadb/*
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
		c, db := mariadbHosts(t, count)
		c.configure("")
		manual := readSection(t, "mariadb.md", "MariaDB", "10.77.0.7/", "10.77.0.100/", "10.77.0.8/", "10.77.0.101/", "n2", "n…").commands()
		c.play(manual[:2])
		c.await("a replica may take over", time.Minute, c.mayMove)
		c.play(manual[2:])
		c.await("a replica may take over", time.Minute, c.mayMove)
		c.script("n1", "crm -y resource move db-clone n1")
		c.awaitLags()
		c.primaryFails(db)
		c.runsAsPackaged("n1") // the first primary, whose host was killed
		c.refusesToLeaveBusyPrimary()
	})
}

// runsAsPackaged: the server has the package's pid file and its unit's environment, and its log goes back to before
// the host was fenced. In /run and /var it has no file open that Debian's AppArmor profile would refuse.
func (c *cluster) runsAsPackaged(host string) {
	c.t.Helper()
	said := mustExec(c.t, c.lab, host, "bash", "-ec", `
		mariadb -Ne 'SELECT @@system_time_zone, @@log_error'
		grep -m1 -o 'Starting MariaDB' /var/log/mysql/db.log
		made=$(stat -c %W /var/log/mysql/db.log)
		[ "$made" -gt 0 ] && [ "$made" -lt "$(stat -c %Z /run/mysqld)" ] && echo older than the boot
		cd /proc/"$(cat /run/mysqld/mysqld.pid)"/fd
		readlink * | grep -E '^/(run|var)/' | grep -Ev '^/(run|var/lib|var/log)/(mysql|mariadb)d?(/|$)' || true
		seq 1000000 >>/var/log/mysql/db.log`)
	if want := "TST\t/var/log/mysql/db.log\nStarting MariaDB\nolder than the boot"; strings.TrimSpace(said) != want {
		c.t.Errorf("%s says:\n%s\nwant:\n%s", host, said, want)
	}
	c.await("the long log is shortened", time.Minute, func(*api.Status) bool {
		_, err := os.Stat(c.lab.Path(host, "/var/log/mysql/db.log.1"))
		return err == nil
	})
}

// refusesToLeaveBusyPrimary: a switch names a large transaction, and leaves the address where it is.
func (c *cluster) refusesToLeaveBusyPrimary() {
	c.t.Helper()
	client, err := connectMariaDB(c.t.Context(), fromClient(c.lab))
	c.must(err)
	defer client.close(c.t.Context())
	for _, statement := range []string{"BEGIN", "INSERT INTO written SELECT -seq FROM seq_1_to_100000"} {
		_, err := client.(mariaRows).ExecContext(c.t.Context(), statement)
		c.must(err)
	}
	primary := c.promoted("db")
	for _, command := range []string{"resource move db-clone", "node standby " + primary, "resource restart db"} {
		if said := mustExec(c.t, c.lab, primary, "sh", "-c", "! crm -y "+command+" 2>&1"); !strings.Contains(said, "of app has 100000 uncommitted rows") {
			c.t.Errorf("%s: %s", command, said)
		}
	}
	c.must(client.add(c.t.Context(), -1))
}

// mariadbCluster sets the template up on new hosts.
func mariadbCluster(t *testing.T, count int) (*cluster, *database) {
	c, db := mariadbHosts(t, count)
	c.configureFrom("../../examples/mariadb-replica/mariadb.hcl")
	return c, db
}

func mariadbHosts(t *testing.T, count int) (*cluster, *database) {
	t.Helper()
	if _, err := os.Stat(hostsRoot() + "/usr/sbin/mariadbd"); err != nil {
		testenv.Missing(t, "needs MariaDB (package mariadb-server)")
	}
	c := newClusterOn(t, hosts.Config{Count: count, Links: 1, WithClient: true})
	t.Log(mustExec(t, c.lab, "n1", "mariadbd", "--version"))
	for _, name := range c.lab.Hosts() {
		mustExec(t, c.lab, name, "bash", "-c", prepareMariaDB)
	}
	return c, &database{
		resource: "db", process: "mariadbd", connect: connectMariaDB,
		port: "3306", data: "/var/lib/mysql", create: "mariadb-install-db --user=mysql",
		ready:   func(s *api.Status) bool { return c.mayFail(s) && c.takesOver() },
		mishaps: []mishap{{hostKilled, 8 * time.Second}, {cutOff, 8 * time.Second}, {processKilled, 6 * time.Second}, {processFrozen, 14 * time.Second}, {standby, 3 * time.Second}},
	}
}

// mayMove reports whether the replicas stream, and no monitor has left a result that refuses a switchover.
func (c *cluster) mayMove(s *api.Status) bool {
	return c.streams(s) && !slices.ContainsFunc(s.Findings, func(f apitypes.Finding) bool { return f.Kind == apitypes.FindingDegraded })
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
