package systemd

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// detail is how long the news of a dead main process waits for systemd to say
// how it died. The event is not held back longer than that.
const detail = 20 * time.Millisecond

// Watch tells of changes of the unit: by systemd's own signals, and by a pidfd
// on the main process, which is as quick when systemd is busy.
func (a *Agent) Watch(ctx context.Context, req agents.Request, emit func(agents.Event)) error {
	name, problems := unitOf(req.Agent, req.Params)
	if problems != nil {
		return fmt.Errorf("watcher for %s: %s", req.Resource, agents.Sentence(problems))
	}
	w := &watch{agent: a, resource: req.Resource, emit: emit, log: a.log.With("resource", req.Resource, "unit", name)}
	defer w.main.close()
	for ctx.Err() == nil {
		if err := w.follow(ctx, name); ctx.Err() == nil {
			w.log.Warn("cannot watch the unit; retrying", "error", err)
			_ = sleep.For(ctx, absence)
		}
	}
	return nil
}
