package ocf

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

func TestTheStartOfRedisEndsWithItsServer(t *testing.T) {
	for pid, want := range map[string]error{"": errNoRedis, "99999999": errNoRedis, fmt.Sprintln(os.Getpid()): context.DeadlineExceeded} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "redis-server.pid"), []byte(pid), 0o600); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			ctx, end := whileServerLives(ctx, agents.Request{Action: agents.Start, Agent: agents.Spec{Type: "redis"}, Params: map[string]string{"rundir": dir}})
			defer end()
			if <-ctx.Done(); !errors.Is(context.Cause(ctx), want) {
				t.Errorf("with the pid %q: %v", pid, context.Cause(ctx))
			}
		})
	}
}
