package precheck

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
)

// packaged is the server of a distribution's package: its unit, and where that has its files.
type packaged struct {
	unit  string
	param string // the agent's parameter that names the files
	below string // the parameter's value lies there, or is left out, when both mean the same server
}

// packagedServers are the agents that launch a database server themselves.
var packagedServers = map[string]packaged{
	"holdfast:postgres":     {"postgresql.service", "data", "/var/lib/postgresql"},
	"ocf:heartbeat:pgsql":   {"postgresql.service", "pgdata", "/var/lib/postgresql"},
	"holdfast:mariadb":      {"mariadb.service", "data", "/var/lib/mysql"},
	"ocf:heartbeat:mysql":   {"mariadb.service", "datadir", "/var/lib/mysql"},
	"ocf:heartbeat:mariadb": {"mariadb.service", "datadir", "/var/lib/mysql"},
	"ocf:heartbeat:galera":  {"mariadb.service", "datadir", "/var/lib/mysql"},
	"ocf:heartbeat:redis":   {"redis-server.service", "config", "/etc/redis/redis.conf"},
}

// remarkOnBoot warns if the package's own unit is enabled. After a failover it would start the former
// primary on its old data, outside of the cluster. etc is "/etc".
func remarkOnBoot(etc string, agent agents.Spec, params map[string]string) string {
	p, known := packagedServers[agent.String()]
	instance, same := strings.CutPrefix(filepath.Clean(cmp.Or(params[p.param], p.below))+"/", p.below+"/")
	if !known || !same {
		return ""
	}
	links, _ := filepath.Glob(filepath.Join(etc, "systemd/system/*.wants", p.unit)) // the pattern is well-formed
	if target, _ := os.Readlink(filepath.Join(etc, "systemd/system", p.unit)); len(links) == 0 || target == os.DevNull {
		return "" // disabled or masked
	}
	if p.unit == "postgresql.service" && startedByHand(filepath.Join(etc, "postgresql", instance, "start.conf")) {
		return ""
	}
	return fmt.Sprintf("%s starts this server at boot, outside the cluster; run: systemctl disable %s", p.unit, p.unit)
}

// startedByHand says whether Debian's unit leaves one of several PostgreSQL servers out (pg_createcluster(1)).
func startedByHand(startConf string) bool {
	text, _ := os.ReadFile(startConf) // without the file it is started
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) > 0 && (words[0] == "manual" || words[0] == "disabled") {
			return true
		}
	}
	return false
}
