package dispatch

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/trace"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/policy"
)

// Dispatcher is what sending needs of a node. The events of a state must be in News and Past before
// State returns it.
type Dispatcher struct {
	State   func() *state.State
	Changed func() <-chan struct{} // closed at the next change of the state or of the leader
	Leading func() bool
	Alerts  func(*state.State) []config.Alert
	Sender  func() (alert.Sender, trace.Origin)
	Note    func(context.Context, *state.Alerted) error // brings the positions to the log
	Told    func(history.Event) history.Event           // words an event for outsiders

	News *alert.Queue
	Past *history.Store
	Log  hclog.Logger
	Lost *Losses // may be nil
}

// run is the state of one Run.
type run struct {
	Dispatcher
	moved chan struct{} // a recipient was told something

	mu      sync.Mutex
	workers map[string]*worker
}

// Run sends while this node leads, until ctx ends.
func (d Dispatcher) Run(ctx context.Context) {
	r := &run{Dispatcher: d, moved: make(chan struct{}, 1), workers: map[string]*worker{}}
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { r.notePositions(ctx) })
	var read *policy.Config // the configuration from which the recipients were read
	var kept *policy.Config // the one with which the losses were compared
	seen := uint64(0)       // a new recipient is not told of what came before, unless the leader is new too
	for {
		changed := d.Changed()
		s := d.State()
		if d.Lost != nil && kept != s.Config.Policy { // also on a former leader
			kept = s.Config.Policy
			d.Lost.keep(func() []recipient { return recipients(d.Alerts(s), "") })
		}
		if d.Leading() {
			if read != s.Config.Policy { // scanning thousands of resources for each event would be too slow
				read = s.Config.Policy
				r.employ(ctx, &work, recipients(d.Alerts(s), ""), seen)
			}
			seen = s.Index
		} else {
			seen = 0
		}
		if notify.Wait(ctx, changed) != nil {
			return
		}
	}
}

// employ gives each recipient a worker, and ends the workers of those that are gone.
func (r *run) employ(ctx context.Context, work *sync.WaitGroup, all []recipient, from uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	old := r.workers
	r.workers = map[string]*worker{}
	for _, to := range all {
		w := old[to.key]
		if delete(old, to.key); w == nil {
			own, end := context.WithCancel(ctx)
			w = &worker{run: r, key: to.key, end: end}
			w.done.Store(from)
			w.to.Store(&to)
			work.Go(func() { w.work(own) })
			if from > 0 {
				r.ring() // or the next leader would tell it of what came before
			}
		}
		w.to.Store(&to)
		r.workers[to.key] = w
	}
	for _, w := range old {
		w.end()
	}
}

// notePositions brings the positions to the log after something was sent, one entry at a time.
func (r *run) notePositions(ctx context.Context) {
	for notify.Wait(ctx, r.moved) == nil {
		if err := r.Note(ctx, r.positions()); err != nil && ctx.Err() == nil {
			r.Log.Warn("could not record that alerts were sent: they may be sent again after a leader change", "error", err)
		}
	}
}

func (r *run) positions() *state.Alerted {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.State()
	note, behind := &state.Alerted{Index: s.Alerted}, state.Positions{}
	for key, w := range r.workers {
		behind[key] = w.position(s)
		note.Index = max(note.Index, behind[key])
	}
	maps.DeleteFunc(behind, func(_ string, index uint64) bool { return index == note.Index })
	if len(behind) > 0 {
		note.Behind = &behind
	}
	return note
}

// Announce sends an event that is not in the log, from this node, to those who get the history. It
// returns when all have it or are given up.
func (d Dispatcher) Announce(ctx context.Context, e history.Event) {
	var all sync.WaitGroup
	for _, to := range recipients(d.Alerts(d.State()), "") {
		all.Go(func() {
			switch to.wants {
			case wantsHistory:
				d.report(ctx, to, 1, e.What, d.sendEvent(ctx, to, e))
			case wantsLogs:
				d.report(ctx, to, 1, e.What, d.sendLogs(ctx, to, []history.Event{e}))
			}
		})
	}
	all.Wait()
}

// report logs a failure to send, and says whether there was none.
func (d Dispatcher) report(ctx context.Context, to recipient, events int, first string, err error) bool {
	if d.Lost != nil && ctx.Err() == nil {
		d.Lost.note(to, err != nil, time.Now())
	}
	if err != nil && ctx.Err() == nil {
		sender, _ := d.Sender()
		d.Log.Error("an alert was not sent", "alert", to.call.Alert.Name, "to", sender.Whom(to.call), "events", events, "first", first, "error", err)
	}
	return err == nil
}
