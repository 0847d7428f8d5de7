package daemon

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/executor"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// runFencer carries out the fencings that this daemon was told to, and ends the
// attempts that were given up: a device that is asked by two nodes at once, or
// for a node that was confirmed off and is back, does harm.
func (d *Daemon) runFencer(ctx context.Context) {
	begun, woken := map[string]attempt{}, map[string]context.CancelFunc{}
	let := 0 // the latest attempt to let this node in
	for {
		changed := d.machine.bell.wait()
		s := d.machine.State()
		incarnation := d.member.View().Incarnation
		for _, f := range s.Fencing {
			key := fencejob.Key(f)
			if _, known := begun[key]; known || !fencejob.Mine(f, d.name, incarnation) {
				continue
			}
			running, cancel := context.WithCancel(ctx)
			begun[key] = attempt{*f, cancel}
			d.work.Go(func() {
				defer cancel()
				d.fence(ctx, running, s, *f)
			})
		}
		for key, a := range begun {
			if over, void := fencejob.Over(&a.Fencing, s, d.name); over {
				if void {
					a.cancel()
				}
				delete(begun, key)
			}
		}
		d.wakeFenced(ctx, s, incarnation, woken)
		let = d.unfence(ctx, s, let)
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// attempt is one that this daemon has begun.
type attempt struct {
	state.Fencing
	cancel context.CancelFunc
}

// record brings the receipt of an ordered fencing to the log. Where the target was
// one of two voters, there is a majority only after this node has taken over.
func (d *Daemon) record(life, attempt context.Context, end state.FenceEnd) error {
	if end.Receipt.Class.Dead() {
		switch err := d.takeOver(life, *end.Receipt, state.Command{FenceEnd: &end}); {
		case err == nil:
			return nil
		case !errors.Is(err, core.ErrNoRight):
			d.log.Warn("taking over", "target", end.Target, "error", err)
		}
	}
	return d.recordTogether(life, attempt, end)
}

// recordTogether brings a receipt to the log before the target is switched on, so that
// nobody shoots the fresh boot for the old one. But where too many are off for a
// majority, nothing is recorded until one of them is back: then the target is
// switched on first. Nobody can begin a second shot without a majority, and the
// receipt goes on asking for its place in the log.
func (d *Daemon) recordTogether(life, attempt context.Context, end state.FenceEnd) error {
	done := make(chan error, 1)
	d.work.Go(func() { done <- d.insist(life, state.Command{By: d.name, FenceEnd: &end}) })
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	var alone time.Time
	for {
		select {
		case err := <-done:
			return err
		case <-attempt.Done():
			return attempt.Err()
		case now := <-tick.C:
			switch {
			case d.member.View().Quorum:
				alone = time.Time{}
			case alone.IsZero():
				alone = now
			case now.Sub(alone) >= fencejob.UnrecordedLimit:
				d.log.Warn("no majority to record a fencing: the target is switched on before that", "target", end.Target)
				return nil
			}
		}
	}
}

// fence runs one attempt and reports what came of it. It ends with ctx; a receipt
// is reported for as long as the daemon lives.
func (d *Daemon) fence(life, ctx context.Context, s *state.State, f state.Fencing) {
	log := d.log.With("target", f.Target, "fencing", f.ID, "attempt", f.Attempt)
	end := state.FenceEnd{ID: f.ID, Attempt: f.Attempt, Target: f.Target, Boot: f.Boot, Executor: d.name}
	err := d.shoot(life, ctx, log, s, f, false, func(ctx context.Context, r fencing.Receipt, wakes bool) error {
		ok := end
		ok.Receipt, ok.Wakes, ok.Doubts = &r, wakes, d.found.about(f.Target, s)
		return d.record(life, ctx, ok)
	})
	if err == nil {
		return
	}
	if ctx.Err() != nil || errors.Is(err, executor.ErrUnrecorded) {
		return // the next controller hands it to another executor
	}
	log.Error("fencing failed", "error", err)
	if f.Action == string(fencing.Reboot) {
		d.noteShot(log, f) // a device that does not answer may have acted
	}
	end.Error, end.Doubts = err.Error(), d.found.about(f.Target, s)
	end.Retry = time.Now().Add(fencejob.Backoff(f.Attempt)).UnixMilli()
	if err := d.insist(ctx, state.Command{By: d.name, FenceEnd: &end}); err != nil && ctx.Err() == nil {
		log.Error("the failure of a fencing could not be recorded", "error", err)
	} else if err == nil {
		d.found.told(f.Target)
	}
}

// recorder brings a receipt to the log. wakes says that the log then waits until
// the target is switched on.
type recorder func(ctx context.Context, r fencing.Receipt, wakes bool) error

// shoot carries out one fencing. There is one at a time for each target. deadly leaves
// out the devices that do not switch its power off.
func (d *Daemon) shoot(life, ctx context.Context, log logger, s *state.State, f state.Fencing, deadly bool, record recorder) error {
	release, err := d.aims.take(ctx, f.Target)
	if err != nil {
		return err
	}
	release = sync.OnceFunc(release)
	defer release()
	action := fencing.Action(f.Action)
	levels, err := d.levels(ctx, s, f.Target, action)
	if err != nil {
		return err
	}
	if deadly {
		if levels = fencing.PowerLevels(levels); len(levels) == 0 {
			return fmt.Errorf("no device switches the power of %s off, and one that only cuts it off its disks is not enough to take over", f.Target)
		}
	}
	log.Warn("fencing begins", "boot", f.Boot, "action", f.Action, "reason", f.Reason)
	spec := fencing.Spec{
		ID: fencing.OpID(fmt.Sprintf("%s.%d", f.ID, f.Attempt)), Target: f.Target, Boot: f.Boot, Action: action, Levels: levels,
		Delays: fencing.DrawDelays(levels, time.Duration(f.DelayMS)*time.Millisecond, rand.Float64), Timing: fencing.DefaultTiming(),
		LastBeat: d.Heartbeat(f.Target), SeenBoot: d.member.View().Named(f.Target).Boot,
	}
	d.found.suspect(&spec, d.machine.State(), d.member.View())
	beats, others, stop := d.beats(ctx, f.Target)
	defer stop()
	if d.fewVoters() && action == fencing.Reboot {
		d.noteShot(log, f)
	}
	dark, wakes := "", false
	progress := d.progress(log, &dark)
	receipt, err := d.fenceExec.Run(ctx, spec, beats, executor.Hooks{
		Progress: func(e fencing.Effect) {
			if found, ok := e.(fencing.Doubted); ok {
				d.found.add(f.Target, s, found.Doubt)
			}
			progress(e)
		},
		Others: others,
		Record: func(ctx context.Context, r fencing.Receipt) error {
			wakes = fencejob.Wakes(r, d.member.View().Format)
			return record(ctx, r, wakes)
		},
	})
	if err != nil {
		return err
	}
	log.Warn("fencing ended", "receipt", receipt.String())
	if wakes {
		w := &state.Waking{Target: f.Target, Boot: f.Boot, Receipt: receipt}
		if dark, ok := d.insistOn(life, s, w, dark); ok {
			release() // the log may take long to hear of it, and the target may have to be fenced again before
			d.tellWoken(life, f.ID, w, dark)
		}
	}
	if life.Err() == nil { // until then the target may be off, and nobody but the note knows
		d.forgetShot(f.Target)
	}
	return nil
}

// levels says which devices fence the target.
func (d *Daemon) levels(ctx context.Context, s *state.State, target string, action fencing.Action) ([]fencing.Level, error) {
	_, levels, problems := d.planFencing(ctx, s, target, action)
	for _, p := range problems {
		d.log.Warn("fence device", "problem", p.String())
	}
	if len(levels) == 0 {
		if len(problems) > 0 {
			return nil, errors.New(problems[len(problems)-1].String())
		}
		return nil, fmt.Errorf("no device can fence %s", target)
	}
	return levels, nil
}

// planFencing asks each device's agent what it can do, and says in which levels
// they fence the target.
func (d *Daemon) planFencing(ctx context.Context, s *state.State, target string, action fencing.Action) ([]fencing.Device, []fencing.Level, []fencing.Problem) {
	list, problems := d.learnDevices(ctx, s, target)
	levels, found := fencing.Plan(target, list, fencejob.Topologies(s.Config.Policy), fencejob.Attributes(s, target), action)
	for _, p := range found {
		if !slices.Contains(problems, p) {
			problems = append(problems, p)
		}
	}
	return list, d.hopelessLast(levels), problems
}

// hopelessLast has the levels tried last of which a device lacks a secret on this node: while it
// fails, nothing starts elsewhere.
func (d *Daemon) hopelessLast(levels []fencing.Level) []fencing.Level {
	lacks := map[string]bool{}
	for _, dev := range fencejob.Devices(d.machine.State().Config.Policy) {
		for _, value := range dev.Params {
			if _, err := d.reveal(value); err != nil {
				lacks[dev.Name] = true
			}
		}
	}
	hopeless := func(l fencing.Level) int {
		if slices.ContainsFunc(l.Steps, func(s fencing.Step) bool { return lacks[s.Device] }) {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(levels, func(a, b fencing.Level) int { return hopeless(a) - hopeless(b) })
	return levels
}

// learnDevices are the configured devices with what their agents say about them.
func (d *Daemon) learnDevices(ctx context.Context, s *state.State, target string) ([]fencing.Device, []fencing.Problem) {
	list := fencejob.Devices(s.Config.Policy)
	var problems []fencing.Problem
	for i := range list {
		learnt, unknown := d.fenceExec.Learn(ctx, d.withSecrets(list[i]), target)
		problems = append(problems, unknown...)
		list[i] = learnt
	}
	return list, problems
}

// device is one configured fence device as it is now.
func (d *Daemon) device(name string) (fencing.Device, bool) {
	for _, dev := range fencejob.Devices(d.machine.State().Config.Policy) {
		if dev.Name == name {
			return d.withSecrets(dev), true
		}
	}
	return fencing.Device{}, false
}

// beats brings the target's heartbeats, as this node hears them, to a fencing, and who else
// is heard: a device that says "off" of a node that still beats is not believed, nor is one
// that silences another node.
func (d *Daemon) beats(ctx context.Context, target string) (<-chan fencing.TargetBeat, <-chan fencing.OthersHeard, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	ch, others := make(chan fencing.TargetBeat), make(chan fencing.OthersHeard)
	d.work.Go(func() {
		tick := time.NewTicker(10 * time.Millisecond) // services wait for what is heard here
		defer tick.Stop()
		var last time.Time
		for {
			view := d.member.View()
			if m := view.Named(target); m.LastHeard.After(last) {
				last = m.LastHeard
				select {
				case ch <- fencing.TargetBeat{Boot: m.Boot, At: m.LastHeard, Joined: m.Boot == d.stateBoot(target)}:
				case <-ctx.Done():
					return
				}
			}
			select {
			case others <- fencejob.Others(d.machine.State(), view, target, time.Now()):
			case <-ctx.Done():
				return
			}
			select {
			case <-tick.C:
			case <-ctx.Done():
				return
			}
		}
	})
	return ch, others, cancel
}

// stateBoot is the boot in which a node last joined.
func (d *Daemon) stateBoot(node string) uint64 {
	if n := d.machine.State().Nodes[node]; n != nil {
		return n.Boot
	}
	return 0
}

// progress logs what an operation does, and notes why its target is still off at
// the end.
func (d *Daemon) progress(log logger, dark *string) func(fencing.Effect) {
	return func(e fencing.Effect) {
		logEffect(log, e)
		if end, ok := e.(fencing.Done); ok {
			*dark = end.Dark
		}
	}
}

func logEffect(log logger, e fencing.Effect) {
	switch e := e.(type) {
	case fencing.Alarm:
		log.Error("fencing alarm", "text", e.Text)
	case fencing.Confirmed:
		log.Warn("fencing confirmed", "receipt", e.Receipt.String())
	default:
		log.Info("fencing", "step", e.String())
	}
}
