package watcher

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/fencing/selffence"
)

// Watchdog is a running watchdog, such as a [watchdog.Device].
type Watchdog interface {
	Timeout() time.Duration
	Feed() error
	Shorten(time.Duration) time.Duration
	Disarm() error
	Abandon() error
}

// Config is what a watcher works with. Every field but DiskLost is needed.
type Config struct {
	Node  string
	Boot  uint64
	Disks []string // none: it relies on the cluster's confirmation alone
	// Timeout is the watchdog's timeout if there are no disks to read it from. With disks it is the timeout of a watchdog
	// that an earlier process of this boot left running, or 0. Such a watchdog is taken over even while the disks are lost.
	Timeout time.Duration
	// Machine is what ends when a message says so, or when nobody feeds its
	// watchdog, which is called Device.
	Machine Machine
	Device  string
	Virtual bool // it may be a virtual one
	// Vouch returns nil if the cluster, asked during the call, has this node as a
	// member that nobody fences.
	Vouch func(context.Context) error
	Now   func() time.Time
	Log   hclog.Logger
	// DiskLost is called when a disk is lost or returns. Calls may be concurrent, and must not block.
	DiskLost func(path string, lost bool)
}

// The times of a watcher.
const (
	loop = time.Second
	// diskLimit is how long one access to a disk may take.
	diskLimit = 3 * time.Second
	// lastWord bounds the wait for the final slot writes, which tell the others early that
	// this node is going down.
	lastWord = time.Second
	// lastCount is the watchdog's timeout after the last feed. Some hardware knows no shorter
	// one.
	lastCount = 5 * time.Second
)

// ErrHandover is the cause with which to cancel [Run] if another call is about to take over the watchdog.
var ErrHandover = errors.New("another watcher takes over the watchdog")

// Run watches until a value arrives by leave and nobody relies on the watchdog
// any more, or a message lets it go: then it returns nil, and the watchdog is
// stopped. The value says that nothing runs here that a fencing would have to end.
// When ctx ends first, the watchdog is left counting.
func Run(ctx context.Context, cfg Config, leave <-chan bool) error {
	if len(cfg.Disks) > 3 {
		return fmt.Errorf("%d disks: SBD requires one to three", len(cfg.Disks))
	}
	ctx, stop := context.WithCancel(ctx)
	r := &run{cfg: cfg, looks: make(chan look), vouched: make(chan time.Time), last: make(chan struct{})}
	for i, path := range cfg.Disks {
		r.pollers.Go(func() { r.pollDisk(ctx, i, sbd.NewOwnSlot(path, cfg.Node, cfg.Boot, diskLimit)) })
	}
	defer r.pollers.Wait()
	defer stop()
	timeout, found, err := r.gather(ctx, leave)
	if err != nil || timeout == 0 {
		return err
	}
	if message, ok := obeyed(found); ok {
		// An earlier process said that the watchdog has had its last feed, and others count on
		// that. Arming it would feed it again.
		cfg.Log.Error("this machine was ordered to fence itself before the daemon started; self-fencing now", "message", message.Kind)
		r.end(ctx, message)
		return ctx.Err()
	}
	wd, err := cfg.Machine.Arm(cfg.Device, cfg.Virtual, timeout)
	if err != nil {
		r.conclude(sbd.Unwatched, 0)
		return err
	}
	cfg.Log.Info("watchdog protection is active on this node", "disks", cfg.Disks, "watchdog", wd.Timeout())
	return r.watch(ctx, wd, found, leave)
}

// run is one call of Run.
type run struct {
	cfg     Config
	looks   chan look
	vouched chan time.Time
	asking  bool

	mu      sync.Mutex // guards what the slots say
	speak   bool       // what they said before holds until then: an earlier process may have left the watchdog counting
	state   sbd.State
	timeout time.Duration

	last    chan struct{} // closed when the final state is to be written
	pollers sync.WaitGroup
}

type look struct {
	selffence.Looked
	err error
}

// watch is the loop. Only it feeds the watchdog. What was found before it began to
// count comes first: that may be a message.
func (r *run) watch(ctx context.Context, wd Watchdog, found []selffence.Event, leave <-chan bool) error {
	w := selffence.New(selffence.Config{Disks: len(r.cfg.Disks), Fresh: sbd.Fresh(wd.Timeout()), Watchdog: wd.Timeout()})
	tick := time.NewTicker(loop / 2)
	defer tick.Stop()
	for {
		var event selffence.Event
		if len(found) > 0 {
			event, found = found[0], found[1:]
		} else {
			r.say(w.State(), wd.Timeout())
			event = r.next(ctx, tick.C, leave)
		}
		if event == nil {
			if !errors.Is(context.Cause(ctx), ErrHandover) {
				r.cfg.Log.Warn("if the watchdog is still armed, it will reset this machine unless the daemon is started again", "within", wd.Timeout())
			}
			return errors.Join(ctx.Err(), wd.Abandon())
		}
		for _, effect := range w.Step(r.cfg.Now(), event) {
			if over, err := r.apply(ctx, effect, wd); over {
				return err
			}
		}
	}
}

// next waits for an event; nil means that ctx has ended.
func (r *run) next(ctx context.Context, tick <-chan time.Time, leave <-chan bool) selffence.Event {
	for {
		select {
		case l := <-r.looks:
			if l.err == nil {
				return l.Looked
			}
		case asked := <-r.vouched:
			if r.asking = false; !asked.IsZero() {
				return selffence.Vouched{Asked: asked}
			}
		case idle := <-leave:
			return selffence.Leave{Idle: idle}
		case <-tick:
			return selffence.Tick{}
		case <-ctx.Done():
			return nil
		}
	}
}

func (r *run) apply(ctx context.Context, effect selffence.Effect, wd Watchdog) (over bool, err error) {
	switch x := effect.(type) {
	case selffence.Feed:
		if err := wd.Feed(); err != nil {
			r.cfg.Log.Error("this machine will be reset", "error", err)
		}
	case selffence.Ask:
		r.ask(ctx)
	case selffence.Report:
		r.cfg.Log.Warn(x.Text)
	case selffence.Release:
		r.conclude(sbd.Unwatched, wd.Timeout())
		r.cfg.Log.Warn("watchdog protection is no longer active on this node")
		return true, wd.Disarm()
	case selffence.End:
		r.cfg.Log.Error("this machine is fencing itself now", "message", x.Message.Kind, "from", x.Message.From)
		count := wd.Timeout()
		if x.Message.Kind == sbd.Reset { // switching off and writing a dump take their time
			count = wd.Shorten(lastCount)
		}
		r.conclude(sbd.Ending, count)
		r.end(ctx, x.Message)
		return true, errors.Join(ctx.Err(), wd.Abandon())
	}
	return false, nil
}

// end ends the machine, and returns when ctx ends: the watchdog is never fed again.
func (r *run) end(ctx context.Context, m sbd.Message) {
	if err := r.cfg.Machine.End(m.Kind); err != nil {
		r.cfg.Log.Error("self-fencing failed; waiting for the watchdog to reset this machine", "error", err)
	}
	<-ctx.Done()
}

// ask asks the cluster, one question at a time.
func (r *run) ask(ctx context.Context) {
	if r.asking {
		return
	}
	r.asking = true
	r.pollers.Go(func() {
		asked := r.cfg.Now()
		if err := r.cfg.Vouch(ctx); err != nil {
			asked = time.Time{}
		}
		select {
		case r.vouched <- asked:
		case <-ctx.Done():
		}
	})
}
