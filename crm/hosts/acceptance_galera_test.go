package hosts_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// prepareGalera is what the example asks for on each node, with memory for a test.
const prepareGalera = `set -e
mkdir -p /var/log/mysql
chown mysql:adm /var/log/mysql
cat >/etc/mysql/mariadb.conf.d/70-galera.cnf <<END
[mariadb]
bind-address             = 0.0.0.0
binlog_format            = ROW
innodb_autoinc_lock_mode = 2
innodb_buffer_pool_size  = 32M
wsrep_on                 = ON
wsrep_provider           = /usr/lib/galera/libgalera_smm.so
wsrep_cluster_name       = shop
wsrep_cluster_address    = gcomm://n1,n2,n3
wsrep_sst_method         = mariabackup
wsrep_sst_auth           = mysql:
END`

// beginGalera is what it asks for where the data is.
const beginGalera = `set -e
galera_new_cluster
mariadb <<END
CREATE DATABASE shop;
CREATE TABLE shop.written (id int);
GRANT ALL ON shop.* TO app@'%' IDENTIFIED BY 'secret';
END
systemctl stop mariadb`

// TestGalera: when the power fails everywhere, the database begins with the node that has most.
// Whatever happens to the node with the address, another one takes writes soon.
func TestGalera(t *testing.T) {
	alongside(t)
	for file, from := range map[string]string{
		"/usr/sbin/mariadbd": "mariadb-server", "/usr/bin/mariadb-backup": "mariadb-backup",
		"/usr/lib/galera/libgalera_smm.so": "galera-4", "/usr/lib/ocf/resource.d/heartbeat/galera": "resource-agents",
	} {
		if _, err := os.Stat(file); err != nil {
			testenv.Missing(t, "needs %s (package %s)", file, from)
		}
	}
	onHosts(t, 3, galeraFails)
}

// galeraFails runs on three nodes, or on two with Galera's arbitrator on the client's machine.
func galeraFails(t *testing.T, count int) {
	if _, err := exec.LookPath("garbd"); err != nil && count == 2 {
		testenv.Missing(t, "needs garbd (package galera-arbitrator-4)")
	}
	c := newClusterOn(t, hosts.Config{Count: count, Links: 1, WithClient: true})
	here := strings.NewReplacer("n1,n2,n3", strings.Join(c.lab.Hosts(), ","), "promoted-max = 3", fmt.Sprint("promoted-max = ", count))
	for _, name := range c.lab.Hosts() {
		mustExec(t, c.lab, name, "bash", "-c", here.Replace(prepareGalera))
	}
	defer c.showGaleraLogs()
	mustExec(t, c.lab, "n1", "bash", "-c", beginGalera)
	if !full() { // the others begin with the same data, and not with a full copy each
		for _, name := range []string{"n2", "n3"} {
			if out, err := exec.Command("cp", "-a", c.lab.Path("n1", "/var/lib/mysql/."), c.lab.Path(name, "/var/lib/mysql")).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			mustExec(t, c.lab, name, "sed", "-i", "s/^safe_to_bootstrap: 1/safe_to_bootstrap: 0/", "/var/lib/mysql/grastate.dat") // only one begins
		}
	}
	c.follow("galera.md", "MariaDB with Galera", "192.0.2.7", "10.77.0.100")
	c.configure("", here.Replace(c.script("n1", "cat /db.hcl")), `options { dc-deadtime = "0s" }`) // see powerFails
	db := &database{
		resource: "db_ip", process: "mariadbd", connect: connectMariaDB,
		ready:         func(s *api.Status) bool { return saying(s, "db-serves", "yes") == count && c.mayFail(s) },
		mishaps:       []mishap{{hostKilled, 8 * time.Second}, {cutOff, 10 * time.Second}, {processKilled, 8 * time.Second}, {standby, time.Second}},
		recoveryLimit: 5 * time.Minute, // the agent asks much, which takes long on a busy machine
	}
	if !full() {
		db.mishaps = db.mishaps[:1]
	}
	c.await("all nodes take writes", db.recoveryLimit, db.ready)
	if count == 2 {
		mustExec(t, c.lab, hosts.Client, "sh", "-c", fmt.Sprintf("setsid -f garbd --group shop --address gcomm://%s:4567,%s:4567 >/run/garbd.log 2>&1",
			c.lab.Address("n1", 0), c.lab.Address("n2", 0)))
		c.await("the arbitrator votes", time.Minute, func(*api.Status) bool {
			return strings.HasSuffix(mustExec(t, c.lab, "n1", "mariadb", "-NBe", "SHOW STATUS LIKE 'wsrep_cluster_size'"), "3")
		})
	} else {
		c.powerFails(db)
		mustExec(t, c.lab, "n1", "mariadb", "-e", "TRUNCATE shop.written")
	}
	c.primaryFails(db)
}

// secondGalera configures another server, with its own directory and ports.
const secondGalera = `sed 's/= shop/= other/; s/n1,n2/n1:4577,n2:4577/' /etc/mysql/mariadb.conf.d/70-galera.cnf >/etc/mysql/other.cnf
printf '%s\n' port=3307 datadir=/var/lib/other socket=/run/mysqld/other.sock "wsrep_node_address=$(hostname):4577" \
	"wsrep_sst_receive_address=$(hostname):4454" >>/etc/mysql/other.cnf
for data in mysql other; do
	rm -rf /var/lib/$data; mariadb-install-db --no-defaults --user=mysql --datadir=/var/lib/$data >/dev/null
done`

func TestTwoGalerasCoexist(t *testing.T) {
	alongside(t)
	needFiles(t, map[string]string{"/usr/bin/mariadb-backup": "mariadb-backup", "/usr/lib/ocf/resource.d/heartbeat/galera": "resource-agents"})
	c := newClusterOn(t, hosts.Config{Count: 2, Links: 1})
	c.seen.Stop()
	c.asked.Stop()
	c.configure("")
	for _, name := range c.nodes {
		mustExec(t, c.lab, name, "bash", "-ec", strings.ReplaceAll(prepareGalera, "n1,n2,n3", "n1,n2")+"\n"+secondGalera)
	}
	defer c.showGaleraLogs()
	c.script("n1", `crm new galera /db.hcl --var members=n1,n2 --var address=10.77.0.100/24
		crm new galera /other.hcl --name other --var members=n1,n2 --var address=10.77.0.101/24 --var port=3307 \
			--var socket=/run/mysqld/other.sock --var config=/etc/mysql/other.cnf --var data=/var/lib/other
		sed -i 's/promoted-max = 3/promoted-max = 2/' /db.hcl /other.hcl; crm -y --no-wait apply /db.hcl /other.hcl`)
	c.await("both databases serve", 5*time.Minute, func(s *api.Status) bool {
		return saying(s, "db-serves", "yes") == 2 && saying(s, "other-serves", "yes") == 2 && c.settled(s)
	})
	// The agent of the second database must not depend on the first one's server.
	c.script("n1", "crm -y resource stop db-clone; crm -y resource refresh other-clone")
	if got := c.scriptOnAll("mariadb -S /run/mysqld/other.sock -NBe 'SELECT @@wsrep_cluster_name'"); got != "otherother" || c.promoted("other") == "" {
		t.Errorf("the servers of the second database answer %q", got)
	}
}

// showGaleraLogs prints the end of the servers' logs if the test has failed. The agent does not say why a server did not join.
func (c *cluster) showGaleraLogs() {
	if !c.t.Failed() {
		return
	}
	for _, name := range c.lab.Hosts() {
		text, err := c.lab.Exec(c.t.Context(), name, "tail", "-n", "80", "/var/log/mysql/error.log")
		c.t.Logf("the server's log on %s (%v):\n%s", name, err, text)
	}
}

// saying counts the nodes with an attribute, of one value or of any. What a lost one has said stays
// known until it is fenced.
func saying(s *api.Status, name, value string) int {
	count := 0
	for _, n := range s.Nodes {
		if got, said := n.Attributes[name]; n.Online && said && (value == "" || got == value) {
			count++
		}
	}
	return count
}

// powerFails switches all hosts off at once, and keeps the last one away when they come back.
// The others wait for it: it could be the one that has most.
func (c *cluster) powerFails(db *database) {
	c.t.Helper()
	w := writeRows(c.lab, db.connect)
	defer w.stop()
	writes := func(*api.Status) bool { return w.outage(time.Now().Add(-time.Second)) < 200*time.Millisecond }
	c.await("rows are written", 30*time.Second, writes)
	since := time.Now()
	for _, name := range c.lab.Hosts() {
		c.must(c.lab.Kill(name))
	}
	c.must(c.lab.Cut("n3"))
	c.must(c.lab.Boot(c.t.Context(), "n1"))
	c.must(c.lab.Boot(c.t.Context(), "n2"))
	s := c.await("two nodes have said what they have", db.recoveryLimit, func(s *api.Status) bool {
		return saying(s, "db-last-committed", "") == 2 && len(s.Pending) == 0
	})
	if saying(s, "master-db", "") > 0 {
		c.t.Fatal("a node is to begin without the third one, which may have more")
	}
	c.must(c.lab.Heal("n3"))
	c.await("the database takes writes", db.recoveryLimit, writes)
	c.t.Logf("the power fails everywhere: no row for %s", ms(w.outage(since)))
	c.await("all nodes take writes", db.recoveryLimit, db.ready)
	if w.lost(c.t) > 0 {
		c.t.Error("confirmed rows are lost")
	}
}
