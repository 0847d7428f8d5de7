package hosts_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbhealth"
)

// dbScripts are shell commands for one database. add takes a number, and list prints all numbers in order.
type dbScripts struct{ resource, data, add, list, backUp string }

func TestDBCommandsWithPostgres(t *testing.T) {
	alongside(t)
	c, db := postgresCluster(t, 2, "sync")
	const psql = "cd /; runuser -u postgres -- psql -qAt -c "
	c.repairsByCommands(dbScripts{
		"db", db.data, psql + `"INSERT INTO written VALUES ($0)"`, psql + "'SELECT id FROM written ORDER BY id'",
		"install -d -o postgres /backup; cd /; runuser -u postgres -- pg_basebackup -c fast -D /backup",
	})
}

func TestDBCommandsWithRedis(t *testing.T) {
	alongside(t)
	c, db := redisCluster(t, 2, "")
	const cli = "REDISCLI_AUTH=secret redis-cli "
	c.repairsByCommands(dbScripts{"redis", db.data, cli + "rpush rows $0", cli + "lrange rows 0 -1", "mkdir /backup; " + cli + "--rdb /backup/dump.rdb"})
}

func (c *cluster) repairsByCommands(db dbScripts) {
	crm := func(command string, prints ...string) {
		c.t.Helper()
		out := mustExec(c.t, c.lab, "n1", "sh", "-c", "crm -y "+command+" 2>&1")
		c.t.Logf("crm %s\n%s", command, out)
		for _, want := range prints {
			if !strings.Contains(out, want) {
				c.t.Errorf("crm %s does not print %q", command, want)
			}
		}
	}
	has := func(node, want string) {
		c.t.Helper()
		if got := strings.Join(strings.Fields(mustExec(c.t, c.lab, node, "sh", "-c", db.list)), " "); got != want {
			c.t.Fatalf("%s has the rows %q, want %q", node, got, want)
		}
	}
	replicates := func() { c.await("a primary with a replica", 90*time.Second, c.streams) }
	replicates()
	first := c.promoted(db.resource)
	second := map[string]string{"n1": "n2", "n2": "n1"}[first]
	mustExec(c.t, c.lab, first, "sh", "-ec", db.add+"; "+db.backUp, "1")
	mustExec(c.t, c.lab, first, "sh", "-c", db.add, "2")

	crm("db rebuild "+second, second+" is a replica again")
	replicates()
	has(second, "1 2")
	crm("db status", "kept on "+second+": the data from before a rebuild")

	// Only the first node has row 3, and it is not available.
	crm("-F node standby " + second)
	mustExec(c.t, c.lab, first, "sh", "-c", db.add, "3")
	crm("-F node standby " + first)
	crm("--no-wait node online " + second)
	crm("db promote "+second+" --accept-loss", first+" may have writes that "+second+" lacks", second+" is the primary")
	has(second, "1 2")
	crm("--no-wait node online " + first)
	c.await("the former primary keeps its data", time.Minute, func(s *api.Status) bool {
		return slices.ContainsFunc(s.Findings, func(f apitypes.Finding) bool { return f.Code == dbhealth.DataDiffers && f.Critical && f.Node == first })
	})
	crm("db status", "crm db rebuild "+first)
	crm("db rebuild "+first, "no other node is known to have these writes")
	replicates()
	has(first, "1 2")

	crm("db restore "+first+" --from /backup", "loses all writes that were made after the backup", first+" is the primary")
	replicates()
	has(first, "1")
	has(second, "1")
	crm("db status", "kept on "+first+": the data from before a restore")

	// A backup tool writes into the data directory.
	mustExec(c.t, c.lab, first, "sh", "-c", db.add, "4")
	crm("-F resource stop " + db.resource)
	mustExec(c.t, c.lab, first, "sh", "-ec", "find $0 -mindepth 1 -delete; cp -a /backup/* $0; chown -R --reference $0 $0", db.data)
	crm("db restore "+first, first+" is the primary")
	replicates()
	has(first, "1")
	has(second, "1")
}
