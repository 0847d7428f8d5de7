package daemon

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/panics"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// defects are the panics that this daemon has survived. The state is the same on all nodes and after every
// restart, so a daemon that exited on such a panic would take the whole cluster with it.
type defects struct {
	log logger

	mu     sync.Mutex
	recent map[string]defect // by activity
}

type defect struct {
	text string
	at   time.Time
}

// defectLife is how long the status shows a panic after its last occurrence.
const defectLife = time.Hour

// catch runs f, and returns its panic as an error.
func (d *defects) catch(activity string, f func()) error {
	p := panics.Catch(f)
	if p == nil {
		return nil
	}
	d.note(activity, p)
	return p
}

// note records err if it is a panic. A recurring panic is logged once.
func (d *defects) note(activity string, err error) {
	p, ok := errors.AsType[*panics.Error](err)
	if !ok {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	text := fmt.Sprintf("%s has failed with an internal error: %s", activity, plain.Line(p.Value, 80))
	if last := d.recent[activity]; last.text != text || time.Since(last.at) > defectLife {
		d.log.Error("internal error; please report this bug", "in", activity, "stack", p.Stack)
	}
	if d.recent == nil {
		d.recent = map[string]defect{}
	}
	d.recent[activity] = defect{text, time.Now()}
}

func (d *defects) faults() (out fault.List) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, activity := range mapkeys.Sorted(d.recent) {
		if last := d.recent[activity]; time.Since(last.at) <= defectLife {
			out = append(out, fault.Fault{Code: fault.InternalError, Text: last.text})
		}
	}
	return out
}

// supervise runs a loop, and starts it again after a panic. The goroutines of the failed run are canceled first.
func (d *defects) supervise(ctx context.Context, loop func(context.Context)) {
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, 10*time.Second) {
		run, cancel := context.WithCancel(ctx)
		if d.catch("a task of the daemon", func() { loop(run) }) == nil {
			context.AfterFunc(ctx, cancel) // the loop may have left goroutines at work
			return
		}
		cancel()
		if sleep.For(ctx, pause) != nil {
			return
		}
	}
}
