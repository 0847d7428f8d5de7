package filesystem

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// reappears is how often Await looks for what a start has lacked.
const reappears = 500 * time.Millisecond

// Await waits for what a start lacks: a disk that has not been found yet, a
// directory, a program.
func (a *Agent) Await(ctx context.Context, req agents.Request) bool {
	if _, problems := a.read(req.Params); problems != nil {
		return false
	}
	tick := time.NewTicker(reappears)
	defer tick.Stop()
	for {
		if notify.Wait(ctx, tick.C) != nil {
			return false
		}
		if c, _ := a.read(req.Params); a.complete(c) {
			return true
		}
	}
}

// complete says whether this node has all that a start needs. While there is no device,
// nothing else is looked at: many file systems may wait for one disk array.
func (a *Agent) complete(c config) bool {
	s := a.find(c)
	if s.err != nil {
		return false
	}
	t, err := readTable()
	if err != nil {
		return false
	}
	s, err = c.usable(s, t)
	return err == nil && c.creatable(s) == nil && t.writerBelow(c.directory) == nil
}
