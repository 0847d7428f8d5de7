package dispatch

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/trace"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const (
	// maxAge is the age beyond which an event is no longer sent. Events grow that old only while the
	// cluster has no controller.
	maxAge = 10 * time.Minute
	// logsAtOnce is how many log records one request carries.
	logsAtOnce = 512
	// exportPause follows each look at the history for an export, so that a burst makes few requests.
	exportPause = 200 * time.Millisecond
)

// worker sends to one recipient, in order. If the recipient does not answer, what has piled up is
// skipped, so that no backlog grows.
type worker struct {
	*run
	key  string
	to   atomic.Pointer[recipient]
	done atomic.Uint64 // the events up to this index are sent or given up
	end  context.CancelFunc

	traced history.Cursor // the end of the last episode, which may lie within an entry
	newest history.Cursor // of the events for traces
	quiet  time.Time      // since when there was no newer one and nothing in progress, by this node's clock
}

// position is how far this node, or a leader since, has come.
func (w *worker) position(s *state.State) uint64 { return max(w.done.Load(), s.AlertedFor(w.key)) }

func (w *worker) work(ctx context.Context) {
	for ctx.Err() == nil {
		changed := w.Changed()
		var again <-chan time.Time
		if w.Leading() {
			s, to := w.State(), *w.to.Load()
			if w.step(ctx, s, to) {
				again = time.After(exportPause)
			}
			if to.call.Alert.Kind == "otlp" {
				_ = sleep.For(ctx, exportPause)
			}
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
		}
	}
}

// step sends what is due, and says whether more may become due without a change of the state.
func (w *worker) step(ctx context.Context, s *state.State, to recipient) (waiting bool) {
	from := w.position(s)
	if to.wants == wantsAlerts {
		sender, _ := w.Sender()
		events := slices.DeleteFunc(w.News.After(from), func(e alert.Event) bool {
			return e.Index > s.Index || !alert.Wants(to.call.Alert, e) || time.Since(e.At) >= maxAge
		})
		w.each(ctx, to, len(events), s.Index, func(i int) (uint64, string) { return events[i].Index, events[i].Text },
			func(i int) error { return sender.Send(ctx, to.call, events[i]) })
		return false
	}
	events, err := w.Past.AfterIndex(from, time.Now().Add(-trace.Longest))
	if !w.report(ctx, to, 0, "", err) {
		w.done.Store(s.Index)
		return false
	}
	events = slices.DeleteFunc(slices.Clone(events), func(e history.Event) bool {
		return e.Index > s.Index || time.Since(e.At) >= maxAge && (to.wants != wantsTraces || time.Since(e.At) >= 2*trace.Longest)
	})
	switch to.wants {
	case wantsHistory:
		w.each(ctx, to, len(events), s.Index, func(i int) (uint64, string) { return events[i].Index, events[i].What },
			func(i int) error { return w.sendEvent(ctx, to, events[i]) })
	case wantsLogs:
		w.batches(ctx, to, slices.Collect(slices.Chunk(events, logsAtOnce)), s.Index, w.sendLogs)
	case wantsTraces:
		over, upTo := w.episodes(s, events)
		w.batches(ctx, to, over, upTo, func(ctx context.Context, to recipient, ep []history.Event) error { return w.sendTrace(ctx, to, ep) })
		return upTo < s.Index
	}
	return false
}

func (w *worker) batches(ctx context.Context, to recipient, all [][]history.Event, upTo uint64, send func(context.Context, recipient, []history.Event) error) {
	w.each(ctx, to, len(all), upTo, func(i int) (uint64, string) { return all[i][0].Index, all[i][0].What },
		func(i int) error { return send(ctx, to, all[i]) })
}

// each sends n messages, which are all there are up to an index. It stops when this node no longer leads.
func (w *worker) each(ctx context.Context, to recipient, n int, upTo uint64, about func(int) (index uint64, text string), send func(int) error) {
	for i := range n {
		index, text := about(i)
		w.done.Store(index - 1)
		if i > 0 {
			w.ring()
		}
		if !w.Leading() {
			return
		}
		if sent := w.report(ctx, to, n-i, text, send(i)); ctx.Err() != nil {
			return
		} else if !sent {
			break
		}
	}
	w.done.Store(max(upTo, w.done.Load()))
	if n > 0 {
		w.ring()
	}
}

func (r *run) ring() {
	notify.Send(r.moved)
}

// episodes are those that are over, and the index before the first event that may belong to a later one.
func (w *worker) episodes(s *state.State, events []history.Event) (over [][]history.Event, upTo uint64) {
	events = slices.DeleteFunc(events, func(e history.Event) bool { return e.Cursor().Compare(w.traced) <= 0 })
	if len(events) == 0 {
		return nil, s.Index
	}
	if last := events[len(events)-1].Cursor(); last != w.newest || len(s.Pending)+len(s.Fencing) > 0 {
		w.newest, w.quiet = last, time.Now()
	}
	all, open := trace.Divide(events)
	if n := len(all); n > 0 {
		open, all = slices.Concat(all[n-1], open), all[:n-1]
	}
	upTo = open[0].Index - 1
	if time.Since(w.quiet) > trace.Settles(open) || time.Since(open[0].At) > trace.Longest {
		all, _ = trace.Divide(events)
		upTo = s.Index
	}
	for _, ep := range all {
		over, w.traced = append(over, ep), ep[len(ep)-1].Cursor()
	}
	return over, upTo
}

// lossTold is how long a loss is told if nothing reaches that recipient afterwards.
const lossTold = time.Hour

// Losses remembers the recipients whose latest alert was given up. They cannot be told, so the status has to.
type Losses struct {
	mu   sync.Mutex
	last map[string]loss // by the recipient's key
}

type loss struct {
	alert string
	at    time.Time
}

func (l *Losses) note(to recipient, lost bool, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.last == nil {
		l.last = map[string]loss{}
	}
	if delete(l.last, to.key); lost && to.wants == wantsAlerts {
		l.last[to.key] = loss{to.call.Alert.Name, now}
	}
}

// keep forgets the losses of recipients that are no longer configured.
func (l *Losses) keep(configured func() []recipient) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.last) > 0 {
		all := configured()
		maps.DeleteFunc(l.last, func(key string, _ loss) bool {
			return !slices.ContainsFunc(all, func(to recipient) bool { return to.key == key })
		})
	}
}

// Warnings has a line for each alert with a recent loss. The error stays in the log, since it may name an address.
func (l *Losses) Warnings(now time.Time) (lines []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, one := range l.last {
		if now.Sub(one.at) < lossTold {
			lines = append(lines, fmt.Sprintf("the alert %s could not be delivered within the last hour; run 'crm alert test %[1]s' on that node", one.alert))
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}
