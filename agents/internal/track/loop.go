package track

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// record is the path of the file that holds a started resource's verdict.
type record string

func (r record) read() (v verdict, err error) {
	text, err := os.ReadFile(string(r))
	if err == nil {
		err = json.Unmarshal(text, &v)
	}
	return v, err
}

// write replaces the file as a whole, so a daemon that dies leaves no half of it.
func (r record) write(v verdict) error {
	text, _ := json.Marshal(v) // two strings
	if err := os.MkdirAll(filepath.Dir(string(r)), 0o700); err != nil {
		return err
	}
	return durable.WriteVolatile(string(r), text, 0o600)
}

// loop is the runs of one resource.
type loop struct {
	attribute string
	params    map[string]string
	published chan struct{} // closed when the cluster has had a result from it
	end       func()        // returns when the runs have ended
}

// newLoop begins the runs, from a verdict. Publishing has its own goroutine, so that a slow log delays no run.
// a.mu is held.
func (a *Agent) newLoop(req agents.Request, t test, v verdict) *loop {
	ctx, cancel := context.WithCancel(context.Background())
	var both sync.WaitGroup
	l := &loop{attribute: t.attribute, params: req.Params, published: make(chan struct{}), end: func() { cancel(); both.Wait() }}
	p, results := &publisher{cluster: a.cluster, node: req.Node, name: t.attribute, dampen: t.dampen}, make(chan string, 1)
	both.Go(func() { p.run(ctx, results, l.published) })
	both.Go(func() {
		endOrphans(a.recordOf(req))
		tick := time.NewTicker(t.interval)
		defer tick.Stop()
		for {
			next := t.run(ctx, v)
			if ctx.Err() != nil {
				return
			}
			if next.Result != v.Result || next.against > 0 {
				a.log.Info("the result of a tracked check has changed", "resource", nameOf(req), "answer", next.answer, "result", next.Result)
			}
			v = next
			a.keep(l, req, v)
			select {
			case <-results: // an older result that is still waiting
			default:
			}
			results <- v.Result
			if notify.Wait(ctx, tick.C) != nil {
				return
			}
		}
	})
	return l
}

// keep brings the record up to date, and wakes the watches if it differed. A record that somebody has removed stays away.
func (a *Agent) keep(l *loop, req agents.Request, v verdict) {
	a.mu.Lock()
	defer a.mu.Unlock()
	old, err := a.recordOf(req).read()
	if a.loops[nameOf(req)] != l || err == nil && old.Result == v.Result && old.Why == v.Why {
		return
	}
	if !errors.Is(err, fs.ErrNotExist) {
		if err := a.recordOf(req).write(v); err != nil {
			a.log.Warn("cannot record the result of a tracked check", "resource", nameOf(req), "error", err)
		}
	}
	a.changed.Notify()
}
