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
	"github.com/holdfast-ha/holdfast/internal/check"
)

// verdict is what the runs of a script come to.
type verdict struct {
	Result string `json:"result"`        // check.Passes, check.Fails, or "" before the first run
	Why    string `json:"why,omitempty"` // the last failed run, while the result is "fails"

	against int // runs in a row that contradict the result
}

// after returns the verdict after one more run. A script that can not be run has failed.
func (v verdict) after(a check.Answer, c check.Check) verdict {
	result, needed, why := check.Passes, c.PassAfter, ""
	if !a.OK {
		result, needed, why = check.Fails, c.FailAfter, a.Text
	}
	if v.against++; v.Result == "" || v.Result == result || v.against >= needed {
		return verdict{Result: result, Why: why}
	}
	return v
}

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
	if err := errors.Join(os.MkdirAll(filepath.Dir(string(r)), 0o700), os.WriteFile(string(r)+".new", text, 0o600)); err != nil {
		return err
	}
	return os.Rename(string(r)+".new", string(r))
}

// loop is the runs of one resource.
type loop struct {
	params    map[string]string
	published chan struct{} // closed when the cluster has had a result from it
	end       func()        // returns when the runs have ended
}

// republishEvery is how often the attribute is compared with the result. It may differ after a write that
// failed, or after a person has changed it.
const republishEvery = time.Second

// newLoop begins the runs, from a verdict. Publishing has its own goroutine, so that a slow log delays no run.
// a.mu is held.
func (a *Agent) newLoop(req agents.Request, script check.Tracked, v verdict) *loop {
	ctx, cancel := context.WithCancel(context.Background())
	var both sync.WaitGroup
	l := &loop{params: req.Params, published: make(chan struct{}), end: func() { cancel(); both.Wait() }}
	name, file, cluster, results := attributeOf(req), a.recordOf(req), a.cluster, make(chan string, 1)
	both.Go(func() { publish(ctx, cluster, req.Node, name, results, l.published) })
	both.Go(func() {
		endOrphans(file)
		tick := time.NewTicker(script.Interval)
		defer tick.Stop()
		for {
			answer := script.WithMark(file.mark()).Run(ctx, check.Target{})
			if ctx.Err() != nil {
				return
			}
			next := v.after(answer, script.Check)
			if next.Result != v.Result || next.against > 0 {
				a.log.Info("a tracked script has a new answer", "resource", name, "answer", answer.Text, "result", next.Result)
			}
			v = next
			a.keep(l, req, v)
			select {
			case <-results: // an older result that is still waiting
			default:
			}
			results <- v.Result
			select {
			case <-tick.C:
			case <-ctx.Done():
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
	if a.loops[attributeOf(req)] != l || err == nil && old.Result == v.Result && old.Why == v.Why {
		return
	}
	if !errors.Is(err, fs.ErrNotExist) {
		if err := a.recordOf(req).write(v); err != nil {
			a.log.Warn("the result of a tracked script can not be recorded", "resource", attributeOf(req), "error", err)
		}
	}
	close(a.changed)
	a.changed = make(chan struct{})
}

// publish keeps a node attribute at the latest result, and closes first when it has written one.
func publish(ctx context.Context, cluster Cluster, node, name string, results <-chan string, first chan<- struct{}) {
	tick := time.NewTicker(republishEvery)
	defer tick.Stop()
	done := sync.OnceFunc(func() { close(first) })
	for result, written := "", ""; ; {
		select {
		case result = <-results:
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		// The local copy of the attribute may lag, so it alone does not prove that a write is needless.
		if result == "" || result == written && cluster.Attribute(node, name) == result {
			continue
		}
		if written = ""; cluster.SetAttribute(ctx, node, name, result) == nil {
			written = result
			done()
		}
	}
}
