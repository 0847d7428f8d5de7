package precheck

import (
	"bufio"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

var (
	redis = agents.Spec{Class: "ocf", Provider: "heartbeat", Type: "redis"}
	drbd  = agents.Spec{Class: "ocf", Provider: "linbit", Type: "drbd"}
)

// remarkOn is what an agent's own validate-all does not look at, and what costs data or the
// clients' work.
func remarkOn(q Question, params map[string]string) string {
	switch {
	case q.Agent == redis && q.Meta["promoted-max"] != "":
		return remarkOnRedis(cmp.Or(params["config"], "/etc/redis/redis.conf"))
	case q.Agent.Class == "systemd" && strings.TrimSuffix(q.Agent.Type, ".service") == "nfs-ganesha":
		return remarkOnGanesha("/etc/ganesha/ganesha.conf")
	case q.Agent == drbd && params["drbdconf"] == "":
		return cmp.Or(remarkOnDRBD("/etc"), remarkOnDRBDHandler("/etc", "/usr/sbin/cibadmin"))
	}
	return ""
}

// Redis: replicas copy whatever their primary has. If that keeps nothing on disk and is started
// again, it has nothing, and neither have they from then on (redis.io, "Safety of replication
// when master has persistence turned off").
func remarkOnRedis(path string) string {
	if keeps, err := redisKeeps(path); err != nil || keeps {
		return ""
	}
	return path + " does not set 'appendonly yes': a restarted primary loses recent writes, and so do its replicas"
}

// redisKeeps says whether a configuration has each write in a file. The last line of a name counts.
func redisKeeps(path string) (bool, error) {
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	keeps, lines := false, bufio.NewScanner(f)
	for lines.Scan() {
		words := strings.Fields(strings.ToLower(lines.Text()))
		switch {
		case len(words) < 2:
		case words[0] == "include":
			return true, nil // it may stand there
		case words[0] == "appendonly":
			keeps = strings.Trim(words[1], `"'`) == "yes"
		}
	}
	return keeps, lines.Err()
}

// When a primary loses the connection to its peer and goes on, the peer has older data from then on
// and does not know. If the primary is lost as well, that data would be promoted. DRBD prevents it
// where it has its peer fenced first, or needs a majority for writing (drbd.conf(5), "fencing" and
// "quorum").
var drbdIsSafe = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?m)^[^#\n]*\b(fencing\s+resource-(and-stonith|only)|quorum\s+(majority|all|\d+))\s*;`)
})

// drbdSays reports whether any file of DRBD's configuration matches a pattern.
func drbdSays(etc string, pattern *regexp.Regexp) bool {
	files, _ := filepath.Glob(filepath.Join(etc, "drbd.d", "*")) // the pattern is right
	return slices.ContainsFunc(append(files, filepath.Join(etc, "drbd.conf")), func(path string) bool {
		text, err := os.ReadFile(path)
		return err == nil && pattern.Match(text)
	})
}

// remarkOnDRBDHandler finds a stock handler without a PATH of its own. The kernel's PATH has only the system's directories,
// so tool has to be a link to this program.
func remarkOnDRBDHandler(etc, tool string) string {
	if drbdSays(etc, regexp.MustCompile(`(?m)^[^#\n]*\bfence-peer\s[^#\n]*crm-fence-peer\.9\.sh`)) {
		return "crm-fence-peer.9.sh does not work with this cluster, so writes would hang or old data could be promoted: use DRBD's quorum, or stonith_admin-fence-peer.sh"
	}
	if target, _ := filepath.EvalSymlinks(tool); filepath.Base(target) == "crm" || !drbdSays(etc, regexp.MustCompile(`(?m)^[^#\n]*\bfence-peer\s+"?/\S*/(crm|stonith_admin)-fence-peer`)) {
		return ""
	}
	return "DRBD's fence-peer handler cannot reach the cluster, so writes would hang: install holdfast-tools, or prefix the handler with PATH=/run/holdfast/bin:$PATH"
}

func remarkOnDRBD(etc string) string {
	var remarks []string
	if !drbdSays(etc, drbdIsSafe()) {
		remarks = append(remarks, filepath.Join(etc, "drbd.d")+" has neither 'fencing resource-and-stonith' nor 'quorum': after a lost connection, a node with outdated data may be promoted")
	}
	if drbdSays(etc, regexp.MustCompile(`(?m)^[^#\n]*\bafter-sb-\dpri\s+(discard-(younger|older|least|secondary|local|remote|node)|violently)`)) {
		remarks = append(remarks, "an after-sb policy lets DRBD discard acknowledged writes after a split brain: use 'disconnect' or 'discard-zero-changes'")
	}
	return strings.Join(remarks, "; ")
}

// A client of NFS 4 gets the files that it had open back from a server that started anew, if that
// one finds the client in its RecoveryRoot, and has the Server_Scope of the one before
// (ganesha-core-config(8); RFC 8881, sections 2.10.4 and 8.4.2). By default, the first is a folder of
// the node's own disk, and the second contains the node's name.
var ganeshaNeeds = []string{"RecoveryRoot", "Server_Scope"}

// remarkOnGanesha says what is missing for clients to go on when another node takes over.
func remarkOnGanesha(path string) string {
	text, err := os.ReadFile(path)
	if err != nil || ganeshaSays(string(text), "%include") {
		return "" // it may stand there
	}
	missing := lists.Filter(ganeshaNeeds, func(name string) bool { return !ganeshaSays(string(text), name) })
	if len(missing) == 0 {
		return ""
	}
	return path + " does not set " + strings.Join(missing, " and ") + ": when another node takes over, clients lose the files that they have open"
}

// ganeshaSays looks for a setting outside of comments.
func ganeshaSays(text, name string) bool {
	return regexp.MustCompile(`(?im)^[^#]*(^|[\s{;])` + name + `\b`).MatchString(text)
}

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
	"holdfast:mysql":        {"mysql.service", "data", "/var/lib/mysql"},
	"holdfast:redis":        {"redis-server.service", "data", "/var/lib/redis"},
	"ocf:heartbeat:mysql":   {"mariadb.service", "datadir", "/var/lib/mysql"},
	"ocf:heartbeat:mariadb": {"mariadb.service", "datadir", "/var/lib/mysql"},
	"ocf:heartbeat:galera":  {"mariadb.service", "datadir", "/var/lib/mysql"},
	"ocf:heartbeat:redis":   {"redis-server.service", "config", "/etc/redis/redis.conf"},
}

// remarkOnBoot warns if the package's own unit is enabled. After a failover it would start the former
// primary on its old data, outside of the cluster. etc is "/etc".
func remarkOnBoot(etc string, agent agents.Spec, params map[string]string) string {
	p, known := packagedServers[agent.String()]
	if p.unit == "mariadb.service" && filepath.Clean(params[p.param]) == "/var/lib/mariadb" { // where Debian has it after 13
		p.below = "/var/lib/mariadb"
	}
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
