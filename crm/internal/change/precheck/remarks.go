package precheck

import (
	"bufio"
	"cmp"
	"os"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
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
		return remarkOnDRBD("/etc")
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
	return path + " does not say 'appendonly yes': a primary that is started again lacks what it was told, and its replicas lose it, too"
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
