package engine_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/redis"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated/engine"
)

// lateTimer is a context that does not report its deadline, as on a busy machine just after that time.
type lateTimer struct {
	context.Context
	end time.Time
}

func (c lateTimer) Deadline() (time.Time, bool) { return c.end, true }

// endingScripts is Redis with scripts that end just before the agent kills them.
type endingScripts struct{ redis.Dialect }

func (d endingScripts) Dial(ctx context.Context, s engine.Settings, address string) (engine.Conn, error) {
	c, err := d.Dialect.Dial(ctx, s, address)
	return endingScript{c}, err
}

type endingScript struct{ engine.Conn }

func (c endingScript) KillScript(ctx context.Context) error {
	server := c.Conn.(engine.Scripted)
	return errors.Join(server.KillScript(ctx), engine.Await(ctx, c, func(engine.State) bool { return true }), server.KillScript(ctx))
}

func TestRedisScriptsAtTheResponseTimeout(t *testing.T) {
	for name, c := range map[string]struct {
		dialect  engine.Dialect
		script   string
		survives bool
	}{
		"a script that only reads":  {redis.Dialect{}, "while(1)do(type)(1)end", true},
		"a script that just ends":   {endingScripts{}, "while(1)do(type)(1)end", true},
		"a script that has written": {redis.Dialect{}, "redis.call('set','a',1)while(1)do(type)(1)end", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n1 := machines(t, redis.Dialect{}, 1)[0]
			n1.unwatch()
			must(t, n1.run("CONFIG SET lua-time-limit 1"))
			var client sync.WaitGroup
			client.Go(func() { _ = n1.run("EVAL " + c.script + " 0") }) // the script or its server is killed
			defer client.Wait()
			defer n1.powerOff()
			n1.await("the server is busy", func() bool {
				err := n1.run("PING")
				return err != nil && strings.HasPrefix(err.Error(), "BUSY")
			})

			n1.site.dialect = c.dialect
			limited := lateTimer{t.Context(), time.Now().Add(time.Second)}
			err := n1.site.agent(n1.name).OutlastScript(t.Context(), limited, n1.req)
			if (err == nil) != c.survives {
				t.Errorf("the monitor's error is %v, want the server to survive: %v", err, c.survives)
			}
		})
	}
}
