package sim

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/builtin/reservation"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// fencer is the part of a daemon that fences: it carries out what a
// fencing.Operation wants.
type fencer struct {
	shots map[string]*shot
	woken map[string]*shot // those that only switch on
	aims  map[string]*shot // the latest one at each target
	noted int              // which look after these is the latest
	let   int              // the latest attempt to let this node in

	found fencejob.Findings

	letting bool // it is about to give an "on"; that ends with the daemon
}

func newFencer() fencer {
	return fencer{shots: map[string]*shot{}, woken: map[string]*shot{}, aims: map[string]*shot{}, found: fencejob.Findings{}}
}

// shot is one attempt.
type shot struct {
	d       *daemon
	pursuit *pursuit // nil for a fencing that the log ordered
	f       state.Fencing
	op      *fencing.Operation
	timer   uint64
	stopped map[string]bool // runs of a device that were ended
	void    bool
	beat    time.Time     // last heartbeat of the target that the operation knows
	wakes   bool          // the log waits until the target is switched on
	revives bool          // it ends what an earlier daemon may have begun, see daemon.revive
	wake    int           // which attempt at that; 0 is the fencing's own
	alone   int           // how often it tried again without a majority
	unheard time.Duration // how long it has waited for the log to have the end of the fencing
}

// fence takes on this daemon's fencings and gives up what is void.
func (d *daemon) fence() {
	for _, target := range sortedKeys(d.state.Fencing) {
		f := d.state.Fencing[target]
		if key := fencejob.Key(f); d.shots[key] == nil && fencejob.Mine(f, d.h.name, d.inc) {
			d.shots[key] = &shot{d: d, f: *f, stopped: map[string]bool{}}
			d.shots[key].begin()
		}
	}
	for _, key := range sortedKeys(d.shots) {
		s := d.shots[key]
		over, void := fencejob.Over(&s.f, d.state, d.h.name)
		if void {
			s.void = true
			s.step(fencing.Cancel{Why: "nobody waits for it any more"})
		}
		if over {
			delete(d.shots, key)
		}
	}
	d.wakeFenced()
}

// wakeFenced switches on what another node has fenced and left off.
func (d *daemon) wakeFenced() {
	current := map[string]bool{}
	for _, target := range sortedKeys(d.state.Waking) {
		w := d.state.Waking[target]
		key := fencejob.WakeKey(w)
		current[key] = true
		if d.woken[key] != nil || !fencejob.MineToWake(w, d.h.name, d.inc) {
			continue
		}
		s := &shot{d: d, f: state.Fencing{ID: key, Target: w.Target, Boot: w.Boot}, stopped: map[string]bool{}, wakes: true, wake: w.Attempt}
		d.woken[key] = s
		s.op = fencing.New(fencejob.Resume(w, s.levels(fencing.Reboot)), d.clock())
		s.step(fencing.Tick{})
	}
	for _, key := range sortedKeys(d.woken) {
		if !current[key] {
			d.woken[key].void = true
			d.woken[key].step(fencing.Cancel{Why: "nobody waits for it any more"})
			delete(d.woken, key)
		}
	}
}

func (s *shot) levels(action fencing.Action) []fencing.Level {
	c := s.d.state.Config.Policy
	devices := fencejob.Devices(c)
	for i := range devices {
		if s.d.h.w.opts.Watchdogs {
			devices[i].Abilities = watchdogonly.Device{}.Metadata().Abilities()
		}
		if s.d.h.w.opts.Disks {
			devices[i].Abilities = reservation.Device{}.Metadata().Abilities()
		}
	}
	levels, _ := fencing.Plan(s.f.Target, devices, fencejob.Topologies(c), fencejob.Attributes(s.d.state, s.f.Target), action)
	return levels
}

func (s *shot) begin() {
	action := fencing.Action(s.f.Action)
	levels := s.levels(action)
	if s.pursuit != nil {
		levels = fencing.PowerLevels(levels)
	}
	s.beat = s.heard()
	s.d.aims[s.f.Target] = s
	if s.d.view.Voters() <= 2 || !s.d.view.Quorum {
		s.note()
	}
	spec := fencing.Spec{
		ID: fencing.OpID(fencejob.Key(&s.f)), Target: s.f.Target, Boot: s.f.Boot, Action: action, Levels: levels,
		Delays: fencing.DrawDelays(levels, time.Duration(s.f.DelayMS)*time.Millisecond, s.d.h.w.rng.Float64),
		Timing: fencing.DefaultTiming(), LastBeat: s.beat, SeenBoot: s.target().Boot,
	}
	fencejob.Suspect(&spec, s.d.state, s.d.node.View(), s.d.found, s.d.clock())
	if s.d.h.w.opts.mutant.blinkered {
		spec.Others = nil
	}
	s.op = fencing.New(spec, s.d.clock())
	s.step(fencing.Tick{})
	s.listen()
}

// note has this host look after the target, should nobody else know of the shot.
func (s *shot) note() {
	s.d.h.shots[s.f.Target] = s.f
	s.d.lookAfter(1)
}

// heard is when this node last heard the target in the boot that is to be fenced.
func (s *shot) heard() time.Time {
	if m := s.target(); m.Boot == s.f.Boot {
		return m.LastHeard
	}
	return time.Time{}
}

// target is how this node sees the one that is to be fenced.
func (s *shot) target() core.MemberView { return s.d.node.View().Named(s.f.Target) }

// listen brings the target's heartbeats to the operation.
func (s *shot) listen() {
	if s.op.Over() {
		return
	}
	if m := s.target(); m.LastHeard.After(s.beat) {
		s.beat = m.LastHeard
		n := s.d.state.Nodes[s.f.Target]
		s.step(fencing.TargetBeat{Boot: m.Boot, At: m.LastHeard, Joined: n != nil && n.Boot == m.Boot})
	}
	if !s.d.h.w.opts.mutant.blinkered {
		s.step(fencejob.Others(s.d.state, s.d.node.View(), s.f.Target, s.d.clock()))
	}
	s.d.after(50*time.Millisecond, s.listen)
}

func (s *shot) step(e fencing.Event) {
	for _, effect := range s.op.Step(s.d.clock(), e) {
		if _, wake := effect.(fencing.WakeAt); !wake {
			s.d.h.w.log(s.d.h.name, "fencing %s: %s", fencejob.Key(&s.f), effect)
		}
		switch x := effect.(type) {
		case fencing.RunDevice:
			if s.d.h.w.opts.Watchdogs {
				s.await(x)
			} else {
				s.d.h.w.useDevice(s, x)
			}
		case fencing.StopDevice:
			s.stopped[x.Attempt] = true
		case fencing.WakeAt:
			s.timer++
			timer := s.timer
			s.d.after(x.T.Sub(s.d.clock()), func() {
				if s.timer == timer && !s.op.Over() {
					s.step(fencing.Tick{})
				}
			})
		case fencing.Doubted:
			s.d.found.Add(s.f.Target, s.d.state.Config.Version, x.Doubt)
		case fencing.Confirmed:
			s.record(x.Receipt)
		case fencing.Done:
			switch {
			case s.wakes && !s.void:
				s.woken(x)
			case !s.revives:
				delete(s.d.h.shots, s.f.Target)
			}
		case fencing.Failed:
			s.failed(x)
		}
	}
}

// woken tells the log, and tries again for as long as there is no majority.
func (s *shot) woken(done fencing.Done) {
	pause := fencejob.Alone(s.alone+1, done.Dark, s.d.view.Quorum)
	if pause == 0 && s.unheard < fencejob.RecordLimit && !fencejob.Recorded(s.d.state, s.f.Target, s.f.ID) {
		s.unheard += 50 * time.Millisecond
		s.d.after(50*time.Millisecond, func() { s.woken(done) })
		return
	}
	if pause == 0 {
		w := fencejob.Woken(s.f.Target, s.f.Boot, s.wake, done.Dark, s.d.clock(), s.d.view.Format)
		s.d.insist(state.Command{By: s.d.h.name, Woken: w}, 20*time.Millisecond, func(reply) { delete(s.d.h.shots, s.f.Target) })
		return
	}
	s.d.after(pause, func() {
		if s.d.view.Quorum {
			s.woken(done)
			return
		}
		s.alone++
		w := &state.Waking{Target: s.f.Target, Boot: s.f.Boot, Attempt: s.wake, Receipt: done.Receipt}
		spec := fencejob.Resume(w, s.levels(fencing.Reboot))
		spec.ID += fencing.OpID(fmt.Sprintf(".%d", s.alone))
		s.op = fencing.New(spec, s.d.clock())
		s.step(fencing.Tick{})
	})
}

func (s *shot) end() *state.FenceEnd {
	doubts := s.d.found.About(s.f.Target, s.d.state.Config.Version)
	return &state.FenceEnd{ID: s.f.ID, Attempt: s.f.Attempt, Target: s.f.Target, Boot: s.f.Boot, Executor: s.d.h.name, Doubts: doubts}
}

func (s *shot) failed(x fencing.Failed) {
	if s.void {
		return // the next controller hands it to another executor
	}
	if p := s.pursuit; p != nil {
		s.d.pauseUnless(fencejob.Backoff(s.f.Attempt), func() bool { return s.target().Boot > s.f.Boot }, func() { s.d.attempt(p, s.f.Attempt+1) })
		return
	}
	if s.f.Action == string(fencing.Reboot) {
		s.note() // a device that does not answer may have acted
	}
	end := s.end()
	end.Error, end.Retry = x.Error(), s.d.clock().Add(fencejob.Backoff(s.f.Attempt)).UnixMilli()
	s.d.insist(state.Command{By: s.d.h.name, FenceEnd: end}, 20*time.Millisecond, func(r reply) {
		if r.out.Refused == nil {
			delete(s.d.found, s.f.Target) // the log knows
		}
	})
}

// record brings the receipt to the log before the target is switched on; where
// too many are off for a majority, it is switched on first.
func (s *shot) record(r fencing.Receipt) {
	end := s.end()
	end.Receipt, end.Wakes = &r, fencejob.Wakes(r, s.d.view.Format)
	s.wakes = end.Wakes
	switch {
	case s.pursuit != nil:
		s.succeed(r)
	case r.Class.Dead():
		s.d.takeOver(r, state.Command{FenceEnd: end}, func(err error) {
			if err != nil {
				s.recordTogether(end)
				return
			}
			s.step(fencing.Recorded{})
		})
	default:
		s.recordTogether(end)
	}
}

func (s *shot) recordTogether(end *state.FenceEnd) {
	told := false
	tell := func(e fencing.Event) {
		if !told {
			told = true
			s.step(e)
		}
	}
	s.d.insist(state.Command{By: s.d.h.name, FenceEnd: end}, 20*time.Millisecond, func(r reply) {
		if r.out.Refused != nil {
			tell(fencing.Cancel{Why: fmt.Sprintf("the receipt is refused: %v", r.out.Refused)})
			return
		}
		tell(fencing.Recorded{})
	})
	var alone func(since time.Time)
	alone = func(since time.Time) {
		switch {
		case told:
			return
		case s.d.view.Quorum:
			since = time.Time{}
		case since.IsZero():
			since = s.d.clock()
		case s.d.clock().Sub(since) >= fencejob.UnrecordedLimit:
			tell(fencing.Recorded{})
			return
		}
		s.d.after(200*time.Millisecond, func() { alone(since) })
	}
	alone(time.Time{})
}
