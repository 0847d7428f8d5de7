package ocf

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// The agent redis of resource-agents 4.12 does not notice that its server has exited, as after a typo in
// redis.conf. Its start waits for the pid file until the timeout, and no instance is promoted meanwhile.
// A server writes that file before it loads its data (main in Redis's server.c).

// redisLooks is for how many looks in a row, a second apart, a start may be without a server.
const redisLooks = 15

var errNoRedis = errors.New("redis-server has exited, or has written no pid file: see its log, or start redis-server manually to check its configuration file for errors")

// whileServerLives returns a context that ends with errNoRedis when the start of Redis waits in vain.
func whileServerLives(ctx context.Context, req agents.Request) (context.Context, context.CancelFunc) {
	if req.Action != agents.Start || req.Agent.Type != "redis" || providerOf(req.Agent) != "heartbeat" {
		return ctx, func() {}
	}
	pidFile := filepath.Join(cmp.Or(req.Params["rundir"], "/var/run/redis"), cmp.Or(req.Params["pidfile_name"], "redis-server.pid"))
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		for missed := 0; missed < redisLooks; {
			if sleep.For(ctx, time.Second) != nil {
				return
			}
			if missed++; namesAProcess(pidFile) {
				missed = 0
			}
		}
		cancel(errNoRedis)
	}()
	return ctx, func() { cancel(nil) }
}

func namesAProcess(pidFile string) bool {
	text, _ := os.ReadFile(pidFile) // without the file there is no number
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return false
	}
	stat, err := proc.Read(pid)
	return err == nil && !stat.Dead()
}
