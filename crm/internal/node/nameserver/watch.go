package nameserver

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/internal/notify"
)

const (
	every = 500 * time.Millisecond // between two questions, and how long an answer may take
	quick = time.Second            // what starts within that time is not accompanied by questions
)

// Watch asks name servers while somebody needs to know whether they answer. Concurrent
// callers share one query. A nil Watch asks nobody and misses nothing.
type Watch struct {
	ask func(context.Context) bool

	mu     sync.Mutex
	users  int
	cancel context.CancelFunc
	asked  time.Time        // when the last question was asked that has an answer, or none
	missed time.Time        // when the last one was asked that has none
	silent bool             // that one was waited for in vain, and not refused
	proven bool             // one has answered: this machine has name servers, and not only their addresses
	news   notify.Broadcast // of something new about a question
}

// New makes a watch of the servers that a function names, each time anew.
func New(servers func() []netip.AddrPort) *Watch {
	return newWatch(func(ctx context.Context) bool { return anyAnswers(ctx, servers()) })
}

func newWatch(ask func(context.Context) bool) *Watch {
	return &Watch{ask: ask}
}

// join begins to ask, unless somebody does already. Each join needs a leave.
func (w *Watch) join() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.users++; w.users > 1 {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	w.cancel = cancel
	go w.run(ctx)
}

func (w *Watch) leave() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.users--; w.users == 0 {
		w.cancel()
	}
}

func (w *Watch) run(ctx context.Context) {
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		asked := time.Now()
		one, cancel := context.WithTimeout(ctx, every)
		answered := w.ask(one)
		silent := one.Err() != nil
		cancel()
		if ctx.Err() != nil {
			return
		}
		w.note(asked, answered, silent)
		if notify.Wait(ctx, tick.C) != nil {
			return
		}
	}
}

func (w *Watch) note(asked time.Time, answered, silent bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.asked = asked; !answered {
		w.missed, w.silent = asked, silent
	}
	w.proven = w.proven || answered
	w.news.Notify()
}

// await blocks until what is known pleases; false when ctx ends.
func (w *Watch) await(ctx context.Context, pleases func() bool) bool {
	w.join()
	defer w.leave()
	for {
		w.mu.Lock()
		news, ok := w.news.Next(), pleases()
		w.mu.Unlock()
		if ok {
			return true
		}
		if notify.Wait(ctx, news) != nil {
			return false
		}
	}
}

// Await blocks until a server answers a question that is asked from now on, and says
// true; false when ctx ends.
func (w *Watch) Await(ctx context.Context) bool {
	if w == nil {
		return false
	}
	began := time.Now()
	return w.await(ctx, func() bool { return w.asked.After(began) && !w.missed.Equal(w.asked) })
}

// Span is the time of one start.
type Span struct {
	watch *Watch
	began time.Time
	end   func()
}

// Begin accompanies a start. Its span needs an End. During the first one the servers are asked
// in any case, so that it is known whether there are any.
func (w *Watch) Begin() *Span {
	if w == nil {
		return nil
	}
	timeout := quick
	w.mu.Lock()
	if w.asked.IsZero() {
		timeout = 0
	}
	w.mu.Unlock()
	joined := false
	var mu sync.Mutex
	timer := time.AfterFunc(timeout, func() {
		mu.Lock()
		defer mu.Unlock()
		if !joined {
			joined = true
			w.join()
		}
	})
	return &Span{watch: w, began: time.Now(), end: func() {
		timer.Stop()
		mu.Lock()
		defer mu.Unlock()
		if joined {
			w.leave()
		}
		joined = true // a timer that has just fired finds nothing to do
	}}
}

// End ends the span.
func (s *Span) End() {
	if s != nil {
		s.end()
	}
}

// Missed says whether a question since the span's begin had no answer. The last one is
// asked now. That is likely the cause of a failure where servers have answered before,
// unless they are silent and the start has failed within a moment: resolvers wait for a
// silent server for a second at least (resolv.conf(5), timeout). On a busy machine a
// refusal may come as late as silence, so a caller that only waits for the servers ignores
// likely.
func (s *Span) Missed(ctx context.Context) (missed, likely bool) {
	if s == nil {
		return false, false
	}
	w, now := s.watch, time.Now()
	hasty := now.Sub(s.began) < quick
	w.await(ctx, func() bool {
		missed = w.missed.After(s.began)
		likely = missed && w.proven && !(hasty && w.silent)
		return missed || w.asked.After(now)
	})
	return missed, likely
}
