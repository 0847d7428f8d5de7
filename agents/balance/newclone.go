package balance

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// A unit may count as started before it listens. A reload that names its clone would then replace servers that
// answer by ones that refuse, so it waits for them. Meanwhile the director goes on as before.

// clonePoll is the pause between two rounds of checks during that wait.
const clonePoll = 250 * time.Millisecond

// awaitNewClone returns when a reload to s costs clients nothing, or after limit. The resource's lock is not held.
func (r *resource) awaitNewClone(ctx context.Context, s Service, limit time.Duration) {
	if s.Clone == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for ctx.Err() == nil && r.servesWithout(ctx, s.Clone) && r.agent.anyFails(ctx, s) {
		_ = sleep.For(ctx, clonePoll)
	}
}

// servesWithout reports whether new connections go to good servers that are not those of a clone.
func (r *resource) servesWithout(ctx context.Context, clone string) bool {
	if r.acquire(ctx) != nil {
		return false
	}
	defer r.release()
	d := r.director
	return d != nil && d.service.Clone != clone && slices.ContainsFunc(d.status.Servers, func(s ServerStatus) bool { return s.InRotation && s.State == Good })
}

// anyFails runs the checks of a service once on each of its servers.
func (a *Agent) anyFails(ctx context.Context, s Service) bool {
	var asking sync.WaitGroup
	var failed atomic.Bool
	for _, m := range a.members(s) {
		for _, c := range s.Checks {
			asking.Go(func() {
				if answer := a.ask(ctx, c, s.Target(m)); !answer.OK && !answer.Unable {
					failed.Store(true)
				}
			})
		}
	}
	asking.Wait()
	return failed.Load()
}
