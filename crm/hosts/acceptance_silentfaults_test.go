package hosts_test

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// served is a template with an address, and with the shell commands that cause its own faults on the node with that address.
type served struct {
	file, address, vip string
	nodes, port        int
	bridged            bool   // the server is a guest on the second link
	routed             bool   // the client is a BGP router
	process            string // the server
	data, shared       string // its directory, and the shared disk if it is not on a disk of each node
	prepare            func(c *cluster, node string) string
	files              []hosts.File
	edits              []string // of the template
	connect            func(context.Context, dialer) (rows, error)
	unlimited          bool      // the server has no limit of connections other than that of open files
	setUp              string    // runs on one node after the template is applied
	helper             string    // kills a helper process
	password           [2]string // changes a password that the cluster uses, and restores it
	lock               [2]string // makes the server refuse writes, and accept them again
}

func script(text string) func(*cluster, string) string {
	return func(*cluster, string) string { return text }
}

func mariadbPassword(client, account string) (change [2]string) {
	for i, password := range []string{"'other'", "'$(cat /var/lib/holdfast/secrets/replicator || echo secret)'"} {
		change[i] = fmt.Sprintf(`%s -e "SET sql_log_bin=0; ALTER USER %s IDENTIFIED BY %s"`, client, account, password)
	}
	return change
}

func servedTemplates(t *testing.T) []served {
	const (
		backend = "systemd-run -u backend crm demo-web 0.0.0.0:8080"
		psql    = `cd /; runuser -u postgres -- psql -h /run/postgresql -c "ALTER ROLE replicator PASSWORD '%s'"`
	)
	version := postgresVersion(t)
	preparePostgres := fmt.Sprintf("bash -c \"$(cat /prepare)\" %s %q", version, createRole(t)+"CREATE ROLE app LOGIN PASSWORD 'secret' IN ROLE pg_write_all_data")
	connectApp := func(ctx context.Context, dial dialer) (rows, error) { // connections are reserved for superusers
		return connectPostgresAt(ctx, "10.77.0.100", dial, "user=app")
	}
	postgresFiles := []hosts.File{{Path: "/prepare", Data: []byte(prepare)}}
	installMySQL := func(_ *cluster, node string) string {
		return "set -- " + testenv.Conda(t, testenv.MySQL) + "\n" + testenv.InstallMySQL + map[string]string{"n1": "\n" + createMySQL}[node]
	}
	readLock := [2]string{"systemd-run -u lock mysql -e 'FLUSH TABLES WITH READ LOCK; DO SLEEP(600)'", "systemctl stop lock"}
	const readOnly = `cd /; runuser -u postgres -- psql -h /run/postgresql -c 'ALTER SYSTEM SET default_transaction_read_only = %s' -c 'SELECT pg_reload_conf()'`
	const account = `crm -y run --on @db_ip "mysql -S /run/mysqld/site.sock -e 'ALTER USER site ACCOUNT %s'"`
	mysqlAccount := [2]string{`mysql -e "SET sql_log_bin=0; ALTER USER holdfast_replication ACCOUNT LOCK"`, `mysql -e "SET sql_log_bin=0; ALTER USER holdfast_replication ACCOUNT UNLOCK"`}
	ganeshaFiles := ganeshaFiles(t)
	backends := []string{"192.0.2.21", "10.77.0.11", "192.0.2.22", "10.77.0.12"}
	return []served{
		{
			file: "postgres-replica/postgres.hcl", address: "192.0.2.102", vip: "db_ip", port: 5432, process: "postgres", data: "/var/lib/postgresql",
			prepare: script(preparePostgres), files: postgresFiles, edits: []string{"/15/", "/" + version + "/"}, connect: connectApp,
			helper: "pkill -9 -f 'postgres:.*walwrite[r]'", password: [2]string{fmt.Sprintf(psql, "other"), fmt.Sprintf(psql, "secret")},
			lock: [2]string{fmt.Sprintf(readOnly, "on"), fmt.Sprintf(readOnly, "off")},
		},
		{
			file: "postgres/postgres.hcl", address: "192.0.2.102", vip: "pg_ip", port: 5432, process: "postgres", data: "/var/lib/postgresql", shared: "vg_pg/data",
			prepare: script(preparePostgres + "\n[ $(hostname) != n1 ] || { mount /dev/vg_pg/data /mnt; cp -a /var/lib/postgresql/. /mnt; umount /mnt; }"),
			files:   postgresFiles, edits: []string{`"15"`, `"` + version + `"`}, connect: connectApp, helper: "pkill -9 -f 'postgres:.*walwrite[r]'",
		},
		{
			file: "mysql-replica/mysql.hcl", address: "192.0.2.104", vip: "db_ip", port: 3306, process: "mysqld", data: "/var/lib/mysql",
			prepare: installMySQL, lock: readLock, connect: connectMariaDB, password: mysqlAccount,
		},
		{
			file: "mysql-two-primaries/mysql.hcl", address: "192.0.2.106", vip: "db_ip", nodes: 2, port: 3306, process: "mysqld", data: "/var/lib/mysql",
			prepare: installMySQL, lock: readLock, connect: connectMariaDB, password: mysqlAccount,
		},
		{
			file: "site/site.hcl", address: "10.77.0.100", vip: "site_ip", port: 80, process: "haproxy",
			prepare: script("set -- " + testenv.Conda(t, testenv.MySQL) + "\n" + testenv.InstallMySQL), edits: []string{"/usr/sbin", testenv.Conda(t, testenv.MySQL) + "/bin"},
			setUp: `until crm -y run --on @db_ip "mysql -S /run/mysqld/site.sock <<END
CREATE DATABASE site;
CREATE TABLE site.guests (name VARCHAR(64) PRIMARY KEY);
CREATE USER site IDENTIFIED BY '\$(cat /var/lib/holdfast/secrets/site)';
GRANT SELECT, INSERT ON site.* TO site;
END"; do sleep 2; done`,
			helper: "pkill -9 -f 'site/app.p[y]'", password: [2]string{fmt.Sprintf(account, "LOCK"), fmt.Sprintf(account, "UNLOCK")},
		},
		{
			file: "nfs/nfs-ganesha.hcl", address: "192.0.2.105", vip: "files_ip", port: 2049, process: "ganesha.nfsd", data: "/srv/files", shared: "vg_files/data",
			prepare: script(prepareExport), files: ganeshaFiles, unlimited: true,
			connect: (&nfsFile{address: "10.77.0.100:2049", export: "files", name: "written"}).connectOrReopen,
		},
		{
			file: "mariadb-replica/mariadb.hcl", address: "192.0.2.104", vip: "db_ip", port: 3306, process: "mariadbd", data: "/var/lib/mysql",
			prepare: script(prepareMariaDB), lock: readLock, connect: connectMariaDB, password: mariadbPassword("mariadb", "replicator"),
		},
		{
			file: "mariadb-two-primaries/mariadb.hcl", address: "192.0.2.106", vip: "db_ip", nodes: 2, port: 3306, process: "mariadbd", data: "/var/lib/mysql",
			prepare: func(c *cluster, node string) string {
				return strings.NewReplacer("$0", node[1:], "$1", c.lab.Address(c.another(node), 0).String()).Replace(prepareTwoPrimaries)
			},
			lock: readLock, connect: connectMariaDB, password: mariadbPassword("mariadb", "replicator"),
		},
		{
			file: "galera/galera.hcl", address: "192.0.2.102", vip: "db_ip", port: 3306, process: "mariadbd", data: "/var/lib/mysql",
			prepare: script(prepareGalera + "\n[ $(hostname) = n1 ] || exit 0\n" + beginGalera), lock: readLock, connect: connectMariaDB, helper: "pkill -9 -f 'wsrep_local_stat[e]'",
		},
		{
			file: "redis/redis.hcl", address: "192.0.2.104", vip: "redis_ip", port: 6379, process: "redis-server", data: "/var/lib/redis",
			prepare: script("echo maxclients 100 >>/etc/redis/redis.conf; (umask 077; mkdir -p /var/lib/holdfast/secrets; echo -n secret >/var/lib/holdfast/secrets/redis)"),
			connect: connectRedis(2, 0), password: [2]string{"redis-cli -a secret config set requirepass other", "redis-cli -a other config set requirepass secret"},
		},
		{
			file: "web/web.hcl", address: "192.0.2.100", vip: "web_ip", port: 80, process: "nginx", data: "/srv/www", shared: "vg_web/content",
			prepare: script("mount /dev/vg_web/content /mnt; echo served >/mnt/index.html; umount /mnt"), helper: "pkill -9 -u www-data nginx",
		},
		{
			file: "nginx/nginx.hcl", address: "192.0.2.112", vip: "nginx_ip", port: 80, process: "nginx", data: "/var/log/nginx",
			prepare: script(backend), edits: backends, helper: "pkill -9 -u www-data nginx",
		},
		{
			file: "address/address.hcl", address: "192.0.2.113", vip: "service_ip", port: 80, process: "nginx", data: "/var/log/nginx",
			prepare: script("hostname >/srv/www/index.html"), helper: "pkill -9 -u www-data nginx",
		},
		{
			file: "bgp/bgp.hcl", address: "198.51.100.1", vip: "routed_ip", port: 80, process: "nginx", data: "/var/log/nginx", routed: true,
			prepare: script("hostname >/srv/www/index.html"), helper: "pkill -9 -x bird",
		},
		{
			file: "haproxy/haproxy.hcl", address: "192.0.2.111", vip: "haproxy_ip", port: 80, process: "haproxy",
			prepare: script(backend), edits: backends, helper: "pkill -9 -u haproxy",
		},
		{
			file: "load-balancer/balancer.hcl", address: "192.0.2.110", vip: "front_ip", port: 80,
			prepare: script("echo 1 >/proc/sys/net/ipv4/ip_forward; " + backend), edits: []string{"192.0.2.21", "10.77.0.12", "192.0.2.22", "10.77.0.13"},
		},
		{
			file: "container/container.hcl", address: "192.0.2.120", vip: "app_ip", port: 80, process: "busybox", files: podmanFiles,
			prepare: script(importImage), edits: []string{"docker.io/library/nginx:stable", "localhost/web", `"split"`, `"disabled"`}, helper: "pkill -9 -x conmon",
		},
		{
			file: "vm/vm.hcl", address: "192.0.2.130", vip: "guest", port: 7, bridged: true, process: "qemu-system-x86", files: hypervisorFiles(t),
			prepare: script(""), edits: []string{"192.0.2.130", "10.77.1.100", "default = 22", "default = 7"}, connect: connectGuest, unlimited: true,
			helper: "pkill -9 -x libvirtd", lock: [2]string{"blockdev --setro /dev/shared", "blockdev --setrw /dev/shared; virsh resume guest"},
		},
	}
}

// TestNoTemplateFailsSilently crosses the templates with faults that leave the server's process alive.
func TestNoTemplateFailsSilently(t *testing.T) {
	for _, s := range servedTemplates(t) {
		t.Run(strings.Split(s.file, "/")[0], func(t *testing.T) {
			t.Parallel()
			c := s.apply(t)
			const files = "for p in $(pgrep -x %s); do setpriv --reuid=$(ps -o uid= $p | xargs) --regid=$(ps -o gid= $p | xargs) --clear-groups prlimit -p $p --nofile=%s: || [ ! -d /proc/$p ]; done"
			filter := fmt.Sprintf("nft 'table inet filter { chain in { type filter hook prerouting priority -300; iif != lo ip daddr 10.77.0.100 tcp dport %d drop; }; }'", s.port)
			unfilter := "nft delete table inet filter"
			if s.bridged {
				filter, unfilter = "ip link set eth1 nomaster", "ip link set eth1 master br0"
			}
			for _, f := range []struct{ name, needs, do, undo string }{
				{"port filtered", "-", filter, unfilter},
				{"connections exhausted", s.process, fmt.Sprintf(files, s.process, "3"), fmt.Sprintf(files, s.process, "1024")},
				{"credentials changed", s.password[0], s.password[0], s.password[1]},
				{"writes locked", s.lock[0], s.lock[0], s.lock[1]},
				{"helper process dead", s.helper, s.helper, ""},
				{"frozen", s.process, "pkill -STOP -x " + s.process, "pkill -CONT -x " + s.process},
				{"disk full", s.data, fmt.Sprintf("cat /dev/zero >%s/.fill || true", s.data), fmt.Sprintf("rm %s/.fill", s.data)},
				{"disk read-only", s.data, "mount -o remount,abort " + s.data, ""},
			} {
				if f.needs == "" {
					continue
				}
				node, release := s.awaitOK(c), func() {}
				if f.name == "connections exhausted" && s.connect != nil && !s.unlimited {
					f.undo, release = "", s.exhaust(c)
				} else {
					mustExec(t, c.lab, node, "sh", "-c", f.do)
				}
				t.Logf("%s: %s", f.name, s.watch(c, f.name))
				release()
				c.onAll(func(host string) error { // the cluster may have undone the fault, or moved the disk
					if host == node || f.name == "disk full" {
						_, _ = c.lab.Exec(t.Context(), host, "sh", "-c", f.undo)
					}
					return nil
				})
			}
		})
	}
}

func TestAFirewallOnAPassiveNodeIsReported(t *testing.T) {
	t.Parallel()
	s := served{
		file: "nginx/nginx.hcl", address: "192.0.2.112", vip: "nginx_ip",
		prepare: script("systemd-run -u backend crm demo-web 0.0.0.0:8080"), edits: []string{"192.0.2.21", "10.77.0.11", "192.0.2.22", "10.77.0.12"},
	}
	c := s.apply(t)
	active := s.awaitOK(c)
	passive := c.another(active)
	mustExec(t, c.lab, passive, "nft", "table inet filter { chain in { type filter hook input priority 0; iif != lo tcp dport 80 drop; }; }")
	c.await("the status warns", time.Minute, func(status *api.Status) bool {
		text := strings.Join(status.Warnings, "\n")
		return strings.Contains(text, passive+": the rule") && strings.Contains(text, "drops the connections of nginx_ip to 10.77.0.100:80")
	})
	mustExec(t, c.lab, passive, "nft", "insert rule inet filter in ip daddr 10.77.0.100 tcp dport 80 accept")
	if now := s.awaitOK(c); now != active {
		t.Errorf("the address has moved to %s", now)
	}
}

func (s served) apply(t *testing.T) *cluster {
	cfg := hosts.Config{Count: cmp.Or(s.nodes, 3), Links: 1, WithClient: true, Files: s.files}
	if s.bridged {
		cfg.Links = 2
	}
	c := newClusterOver(t, cfg, 1)
	c.seen.Stop()
	c.asked.Stop()
	disk := func(name string) {
		_, err := c.lab.NewDisk(name, 640)
		c.must(err)
	}
	if s.shared != "" {
		disk(s.shared)
	}
	for _, node := range c.lab.Hosts() {
		if s.data != "" && s.shared == "" {
			disk(node)
			mustExec(t, c.lab, node, "sh", "-ec", `mount $0 /mnt; rmdir /mnt/lost+found; cp -a $1/. /mnt; umount /mnt; echo $0 $1 ext4 >>/etc/fstab; mount $1`, "/dev/"+node, s.data)
		}
		mustExec(t, c.lab, node, "bash", "-ec", s.prepare(c, node))
	}
	text, err := os.ReadFile("../../examples/" + s.file)
	c.must(err)
	edits := append(s.edits, s.address, "10.77.0.100", "192.0.2.103", "10.77.0.101", "192.0.2.105", "10.77.0.101", `"xfs"`, `"ext4"`)
	if s.routed {
		c.startRouter(routers[0].start, "10.77.0.100")
		edits = append(edits, "192.0.2.1", c.lab.Address(hosts.Client, 0).String())
	}
	c.configure("", strings.NewReplacer(edits...).Replace(string(text)))
	for _, node := range c.lab.Hosts() {
		mustExec(t, c.lab, "n1", "crm", "-y", "fence", "test", node)
	}
	mustExec(t, c.lab, "n1", "sh", "-c", s.setUp)
	return c
}

// works connects from outside, and writes a row or fetches a page.
func (s served) works(c *cluster) bool {
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Second)
	defer cancel()
	if s.connect == nil {
		client := http.Client{Timeout: time.Second, Transport: &http.Transport{DialContext: fromClient(c.lab), DisableKeepAlives: true}}
		res, err := client.Get("http://10.77.0.100/")
		return err == nil && res.Body.Close() == nil && res.StatusCode == http.StatusOK
	}
	conn, err := s.connect(ctx, fromClient(c.lab))
	if err != nil {
		return false
	}
	defer conn.close(ctx)
	return conn.add(ctx, time.Now().Nanosecond()) == nil
}

// awaitOK clears earlier failures, and returns the node with the address.
func (s served) awaitOK(c *cluster) string {
	return holder(c.await("the health is OK", 5*time.Minute, func(status *api.Status) bool {
		if c.endQuarantine(status); len(status.Failures) > 0 && c.settled(status) {
			_, _ = c.lab.Exec(c.t.Context(), status.Cluster.Self, "crm", "-y", "-F", "resource", "cleanup") // the next round repeats it
		}
		return status.Health == api.OK && c.whole(status) && s.works(c)
	}), s.vip)
}

// exhaust keeps taking every connection that the server grants.
func (s served) exhaust(c *cluster) (release func()) {
	ctx, release := context.WithCancel(c.t.Context())
	go func() {
		for ctx.Err() == nil {
			if conn, err := s.connect(ctx, fromClient(c.lab)); err == nil {
				defer conn.close(context.Background())
			} else {
				c.pass(20 * time.Millisecond)
			}
		}
	}()
	return release
}

// watch follows the client and the health until the client has recovered, works after 20 s, or has failed for 30 s.
func (s served) watch(c *cluster, fault string) string {
	began, worked, failed := time.Now(), time.Now(), time.Now()
	var noticed, longest time.Duration
	for ; ; c.pass(200 * time.Millisecond) {
		status, err := c.status(c.t.Context())
		ok, failing := err == nil && status.Health == api.OK, time.Since(worked)
		if !ok && noticed == 0 {
			noticed = time.Since(began)
		}
		works := s.works(c)
		if longest = max(longest, failing); works {
			worked = time.Now()
		} else if failed = time.Now(); ok && failing > 15*time.Second {
			c.t.Errorf("%s: the health is OK, although the client has failed for %v", fault, failing)
		}
		recovered := longest > 3*time.Second && time.Since(failed) > 2*time.Second
		if works && (recovered || time.Since(began) > 20*time.Second) || failing > 30*time.Second {
			if !works && status != nil && len(status.Replication) > 0 && (fault == "frozen" || strings.HasPrefix(fault, "disk")) {
				c.t.Errorf("%s: no replica has taken over", fault)
			}
			return fmt.Sprintf("longest outage %.1f s, first warning after %.1f s, the client works: %v", longest.Seconds(), noticed.Seconds(), works)
		}
	}
}
