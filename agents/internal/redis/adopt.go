package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated/engine"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// Login implements [engine.Adopter].
func (Dialect) Login(s engine.Settings) map[string]string { return readConfig(s).login(s) }

func (c *conn) Process(ctx context.Context, own engine.State) int {
	dir, _ := c.setting(ctx, "dir") // no directory matches ""
	theirs, _ := os.Stat(dir)
	if ours, _ := os.Stat(c.s.Data); !os.SameFile(theirs, ours) {
		return 0
	}
	return number(own.Status["process_id"])
}

func (c *conn) Obstacle(ctx context.Context, own engine.State) error {
	sentinels, err := redigo.Int64Map(c.do(ctx, "PUBSUB NUMSUB __sentinel__:hello"))
	users, aclErr := redigo.Strings(c.do(ctx, "ACL LIST"))
	login := "user " + cmp.Or(c.s.Login[loginUser], "default") + " "
	bind, _ := c.setting(ctx, "bind") // the connection shows that it includes the node's address
	needed, _ := c.setting(ctx, "min-replicas-to-write")
	switch unit := proc.Unit(number(own.Status["process_id"])); {
	case err != nil || aclErr != nil:
		return errors.Join(err, aclErr)
	case slices.ContainsFunc(users, func(rule string) bool { return strings.HasPrefix(rule, login) && strings.Contains(rule, " nopass") }):
		return errors.New("it has no password, and its clients would be locked out by its next start: set requirepass and masterauth")
	case !listens(bind, ""):
		return errors.New("it would not accept clients at the service address: run CONFIG SET bind '* -::*'")
	case own.Status["aof_enabled"] != "1" || own.Rewriting:
		return errors.New("it has no complete append-only file: run CONFIG SET appendonly yes and CONFIG REWRITE, and wait for the file")
	case needed != "0" && needed != readOnly && c.s.Replication != replicated.Strict:
		return errors.New(`it has min-replicas-to-write, which the agent manages: set replication = "strict" to require one replica, or run CONFIG SET min-replicas-to-write 0`)
	case locksOutSentinelClients(c.s):
		return errors.New("clients of the Sentinel in sentinel.conf do not send the database's password: set sentinel-auth = false, or sentinel-password")
	case program.Restarts(unit):
		return fmt.Errorf("systemd would restart it outside the cluster: run 'systemctl mask %s', which does not stop it", unit)
	case sentinels["__sentinel__:hello"] > 0:
		return errors.New("a Sentinel is monitoring it: stop and disable every Sentinel")
	}
	return nil
}

// locksOutSentinelClients reports whether the Sentinel that is configured beside the server has another password than
// the agent's would have by default.
func locksOutSentinelClients(s engine.Settings) bool {
	if s.Params["sentinel-name"] == "" || s.Params["sentinel-auth"]+s.Params["sentinel-password"] != "" {
		return false
	}
	former := readConfig(engine.Settings{Config: filepath.Join(filepath.Dir(s.Config), "sentinel.conf")}).values
	return former["sentinel"] != "" && former["requirepass"] != s.Password
}

func (c *conn) Adopt(ctx context.Context) error {
	for _, line := range replicationSettings(c.s) {
		if err := c.run(ctx, "CONFIG SET "+line); err != nil {
			return err
		}
	}
	return nil
}
