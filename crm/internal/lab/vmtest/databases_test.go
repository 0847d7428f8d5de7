package vmtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// database is a template with shell scripts. insert and list run on the client, where $ip is the database's address.
type database struct {
	template, resource string
	prepare            string // on both nodes
	schema             string // on the primary
	insert             string // succeeds if row $id is confirmed
	list               string
}

const (
	psql        = "psql postgres://postgres:secret@$ip -XAtc "
	mysqlClient = "mariadb --ssl --skip-ssl-verify-server-cert -h $ip -uapp -psecret shop -Ne "
	mysqlSchema = `mysql -e "CREATE DATABASE shop; CREATE TABLE shop.written (id int); CREATE USER app IDENTIFIED BY 'secret'; GRANT ALL ON shop.* TO app"`
	sqlInsert   = `"INSERT INTO written VALUES ($id)"`
	sqlList     = `"SELECT id FROM written"`
	redisClient = "env REDISCLI_AUTH=secret redis-cli -h $ip "
	onlyOnN1    = "[ $(uname -n) = n1 ] || rm -r "
)

// MySQL replaces MariaDB, so the two cannot share a lab.
var databaseLabs = map[string][]database{
	"PostgreSQL and MariaDB": {
		{
			"postgres-replica", "pg", onlyOnN1 + "/var/lib/postgresql/*/main/*",
			`runuser -u postgres -- psql -c "ALTER ROLE postgres PASSWORD 'secret'; CREATE TABLE written (id int)"`, psql + sqlInsert, psql + sqlList,
		},
		{"mariadb-replica", "maria", onlyOnN1 + "/var/lib/mysql/*", mysqlSchema, mysqlClient + sqlInsert, mysqlClient + sqlList},
	},
	"MySQL and Redis": {
		{"mysql-replica", "my", "set " + testenv.CondaDir + testenv.MySQL + "\n" + testenv.InstallMySQL, mysqlSchema, mysqlClient + sqlInsert, mysqlClient + sqlList},
		{"redis", "redis", "printf secret | crm -y secret set redis", "", `printf 'SADD written %s\nWAIT 1 0\n' $id | ` + redisClient + "| xargs | grep -x '1 1'", redisClient + "SMEMBERS written"},
	},
}

// TestDatabases cuts the power of each primary, and then of all nodes. Unlike containers, guests lose their page cache.
func TestDatabases(t *testing.T) {
	for name, databases := range databaseLabs {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			l.must("up --vm --nodes 2 --memory 2048 --package postgresql,mariadb-server,redis-server")
			for n, db := range databases {
				l.setUpDatabase(db, fmt.Sprint("10.77.0.10", n))
			}
			l.awaitReplicas(databases)
			for n, db := range databases {
				l.shell(l.primary(db), db.schema)
				l.must("exec client sh -c", fmt.Sprintf(`export ip=10.77.0.10%d id
					for id in $(seq 100000); do timeout 10 sh -c "$0" && echo $id >>%s || sleep 1; done >/dev/null 2>&1 &`, n, db.resource), db.insert)
			}
			checkRows := func(sub testLab) { sub.checkRows(databases) }
			l.step("no fault", checkRows)
			for left := slices.Clone(databases); len(left) > 0; l.step("power cut of a primary", checkRows) {
				victim := l.primary(left[0])
				left = slices.DeleteFunc(left, func(db database) bool { return l.primary(db) == victim })
				l.must("kill", victim)
			}
			l.must("kill n1 n2")
			l.must("boot")
			l.step("power cut of all nodes", checkRows)
		})
	}
}

func (l testLab) setUpDatabase(db database, ip string) {
	for _, node := range pair {
		if db.template == "mysql-replica" {
			l.shell(node, "mkdir -p "+testenv.CondaDir)
			l.must("copy", testenv.Conda(l, testenv.MySQL), node+":"+testenv.CondaDir)
		}
		l.shell(node, db.prepare+"\nsync")
	}
	options := "--var address=" + ip + "/24"
	if db.template != "redis" {
		options += " --name " + db.resource + " --var read_address=" + strings.Replace(ip, ".10", ".11", 1) + "/24"
	}
	// An emulated CPU needs about five minutes to initialize MySQL.
	l.shell("n1", fmt.Sprintf("crm new %s %s.hcl %s; sed -i s/300s/600s/ %[2]s.hcl; crm -y --no-wait apply %[2]s.hcl", db.template, db.resource, options))
}

func (l testLab) primary(db database) string {
	for _, r := range l.status("n1").Replication {
		if r.Resource == db.resource {
			return r.Primary
		}
	}
	l.Fatalf("%s has no primary", db.resource)
	return ""
}

func (l testLab) awaitReplicas(databases []database) {
	l.await("each database has a replica that can take over", func() bool {
		s := l.status("n1")
		ready := lists.Filter(s.Replication, func(r api.Replication) bool { return len(r.Replicas) > 0 })
		return len(ready) == len(databases) && s.Cluster.Alone == api.AloneReady && len(s.Pending)+len(s.Fencing) == 0 && l.status("n2").Index == s.Index
	})
}

// checkRows waits until the databases confirm rows again, and looks for every row that they have confirmed.
func (l testLab) checkRows(databases []database) {
	l.awaitReplicas(databases)
	for n, db := range databases {
		confirmed := func() []string { return strings.Fields(l.shell("client", "touch "+db.resource+"; cat "+db.resource)) }
		before := len(confirmed())
		l.await(db.template+" confirms rows", func() bool { return len(confirmed()) > before+20 })
		all := confirmed()
		found := strings.Fields(l.shell("client", fmt.Sprint("ip=10.77.0.10", n, "; ", db.list)))
		if lost := lists.Filter(all, func(id string) bool { return !slices.Contains(found, id) }); len(lost) > 0 {
			l.Fatalf("%s has lost the rows %v", db.template, lost)
		}
		l.Logf("%s has all %d confirmed rows", db.template, len(all))
	}
}
