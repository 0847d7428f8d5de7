package selffence

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/internal/times"
)

// Config is the configuration of a [Watch].
type Config struct {
	Disks int // with slots, 0 to 3; with none the node relies on the cluster's confirmation alone, and is released only when idle
	// Fresh is how old evidence may be; see [sbd.Fresh].
	Fresh time.Duration
	// Watchdog is the hardware's timeout.
	Watchdog time.Duration
}

// Event is what happened.
type Event interface{ event() }

// Looked is a look at this node's slot on one disk. One that failed is no event.
type Looked struct {
	Disk  int
	Began time.Time
	Sight sbd.Sight
}

// Vouched says that the cluster, when asked at that time, confirmed that this node is a
// member and is not being fenced.
type Vouched struct{ Asked time.Time }

// Leave says that this node is to be watched no longer, as the configuration in the
// cluster's log wants it. Idle means that nothing runs here that a fencing would have
// to end.
type Leave struct{ Idle bool }

// Tick says that time has passed.
type Tick struct{}

func (Looked) event()  {}
func (Vouched) event() {}
func (Leave) event()   {}
func (Tick) event()    {}

// Effect is what is to be done.
type Effect interface {
	fmt.Stringer
	effect()
}

// Feed feeds the watchdog, now.
type Feed struct{}

// Ask asks the cluster to confirm this node's membership; the answer is [Vouched], or none.
type Ask struct{}

// End ends this machine as a message says. Nothing follows it.
type End struct{ Message sbd.Message }

// Release stops the watchdog. Nothing follows it.
type Release struct{}

// Report is a line for the log.
type Report struct{ Text string }

func (Feed) effect()    {}
func (Ask) effect()     {}
func (End) effect()     {}
func (Release) effect() {}
func (Report) effect()  {}

func (Feed) String() string { return "feed" }
func (Ask) String() string  { return "ask the cluster" }
func (e End) String() string {
	return fmt.Sprintf("%s, as requested by %s", e.Message.Kind, e.Message.From)
}
func (Release) String() string  { return "release" }
func (r Report) String() string { return "report: " + r.Text }

// Watch is a value machine; it is not safe for concurrent use.
type Watch struct {
	cfg     Config
	looked  []time.Time // by disk: when the last look began that found nothing against this node
	left    []time.Time // by disk: the same, where the slot said "unwatched" before
	vouched time.Time
	heard   sbd.Message // the last harmless message, so that a test is reported once
	leaving bool
	told    time.Time // when the configuration wanted that; zero: a message did, or nobody
	idle    bool
	starved bool // the lack of evidence was reported
	over    bool
	out     []Effect
}

// New returns the watch over a node whose watchdog has just begun to count.
func New(cfg Config) *Watch {
	return &Watch{cfg: cfg, looked: make([]time.Time, cfg.Disks), left: make([]time.Time, cfg.Disks)}
}

// State is what the slots are to say.
func (w *Watch) State() sbd.State {
	if w.leaving {
		return sbd.Unwatched
	}
	return sbd.Watched
}

// Step tells what happened at now and returns what to do, in order.
func (w *Watch) Step(now time.Time, e Event) []Effect {
	w.out = nil
	if w.over {
		return nil
	}
	switch e := e.(type) {
	case Looked:
		w.look(e)
	case Vouched:
		w.vouched = times.Later(w.vouched, e.Asked)
	case Leave:
		w.leaving, w.told, w.idle = true, now, w.idle || e.Idle
	case Tick:
		if now.Sub(since(w.looked)) > w.cfg.Fresh*3/4 || !w.told.IsZero() {
			w.emit(Ask{})
		}
	}
	if !w.over {
		w.judge(now, e)
	}
	return w.out
}

func (w *Watch) emit(e Effect) { w.out = append(w.out, e) }

func (w *Watch) look(e Looked) {
	switch m := e.Sight.Message; m.Kind {
	case sbd.Reset, sbd.Off, sbd.Crashdump:
		w.over = true
		w.emit(End{m})
		return
	case sbd.Exit:
		if !w.leaving {
			w.emit(Report{fmt.Sprintf("%s asked this node to stop watching its SBD slot: it can no longer be fenced through SBD", m.From)})
		}
		w.leaving = true
	case sbd.Test:
		if m != w.heard {
			w.emit(Report{fmt.Sprintf("a test message from %s has arrived", m.From)})
		}
	}
	w.heard = e.Sight.Message
	w.looked[e.Disk] = times.Later(w.looked[e.Disk], e.Began)
	if e.Sight.Said == sbd.Unwatched {
		w.left[e.Disk] = e.Began
	} else {
		w.left[e.Disk] = time.Time{}
	}
}

// judge feeds on new evidence, while it is fresh.
func (w *Watch) judge(now time.Time, e Event) {
	evidence := times.Later(since(w.looked), w.vouched)
	fresh := now.Sub(evidence) <= w.cfg.Fresh
	switch {
	case w.leaving && (w.idle || !since(w.left).IsZero() || w.released()):
		w.over = true
		w.emit(Release{})
	case fresh && e != Event(Tick{}):
		if w.starved {
			w.emit(Report{"the watchdog is being fed again"})
		}
		w.starved = false
		w.emit(Feed{})
	case !fresh && !w.starved:
		w.starved = true
		w.emit(Report{w.starvation()})
	}
}

// released reports that the node may stop watching without reading a disk. Any later
// fencing follows, in the log, the configuration that dropped these disks, and none had
// begun when the cluster last confirmed this node. So a node can be moved off disks that
// are lost.
func (w *Watch) released() bool { return !w.told.IsZero() && w.vouched.After(w.told) }

func (w *Watch) starvation() string {
	text := fmt.Sprintf("this node cannot confirm that it has quorum: the watchdog will reset this machine within %v", w.cfg.Watchdog)
	if w.cfg.Disks == 0 {
		return text + " if it stays armed"
	}
	return "too few disks can be read, and " + text
}

// since is the moment after which enough disks were looked at; zero: never.
func since(looked []time.Time) time.Time {
	if len(looked) == 0 {
		return time.Time{}
	}
	newest := slices.SortedFunc(slices.Values(looked), func(a, b time.Time) int { return b.Compare(a) })
	return newest[len(newest)-len(newest)/2-1]
}
