package daemon

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing/builtin/slots"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/fencing/watcher"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/softdog"
)

// selfFencing is this node's self-fencing configuration. The zero value means none.
type selfFencing struct {
	slot     string // the name of its slot
	disks    string
	watchdog string
	timeout  time.Duration // of the watchdog, if no SBD disk specifies it
	promised bool          // watchdog-only fencing: the others rely on this node's promise
	// virtual allows the watchdog of a virtual machine, which pauses with the machine.
	virtual bool
}

// selfFencingOf prefers the node's first SBD device, then its first watchdog-only device. Without
// either it uses the cluster's watchdog block, which resets a node whose daemon hangs and does
// not count as fencing.
func selfFencingOf(s *state.State, node string, witness bool) selfFencing {
	var alone selfFencing
	if c := s.Config.Cluster; c.WatchdogMS > 0 {
		alone = selfFencing{slot: node, timeout: time.Duration(c.WatchdogMS) * time.Millisecond, watchdog: c.Watchdog, virtual: true}
	}
	for _, dev := range fencejob.DevicesOn(s, node, time.Now()) {
		_, slot, ok := dev.Plug(node)
		if !ok || dev.Disabled {
			continue
		}
		switch dev.Agent {
		case slots.Name:
			v := slots.Device{}.Metadata().Values(dev.Params)
			return selfFencing{slot: slot, disks: strings.Join(slots.Disks(v.Text("devices")), " "), watchdog: v.Text("watchdog"), virtual: v.Flag("allow_virtual")}
		case watchdogonly.Name:
			v := watchdogonly.Device{}.Metadata().Values(dev.Params)
			if !alone.promised && enoughForWatchdogs(s, witness) {
				alone = selfFencing{slot: slot, timeout: v.Time("timeout"), promised: true, watchdog: v.Text("watchdog"), virtual: v.Flag("allow_virtual")}
			}
		}
	}
	return alone
}

// watcherConfig returns the watcher's configuration without Vouch, and a function to call once the watchdog is disarmed.
func (w selfFencing) watcherConfig(d *Daemon, boot uint64) (cfg watcher.Config, stopped func()) {
	cfg = watcher.Config{
		Node: w.slot, Boot: boot, Disks: strings.Fields(w.disks), Timeout: w.timeout,
		Machine: d.cfg.Machine, Device: w.watchdog, Virtual: w.virtual, Now: watcher.Now, Log: d.log.Named("watcher"),
	}
	if w.disks == "" {
		return cfg, func() {}
	}
	saver := newTimeoutSaver(d.cfg)
	cfg.Machine, cfg.Timeout = saver, saver.left()
	return cfg, saver.forget
}

// canArm says why this node's watchdog could not be armed, if its machine can tell beforehand.
func (d *Daemon) canArm(device string, virtual bool) error {
	if m, ok := d.cfg.Machine.(interface{ CanArm(string, bool) error }); ok {
		return m.CanArm(device, virtual)
	}
	return nil
}

// loadSoftdog provides a missing watchdog, if a fence device of this node allows the software watchdog.
func (d *Daemon) loadSoftdog(ctx context.Context, device string) error {
	if _, own := d.cfg.Machine.(watcher.ThisMachine); !own {
		return nil
	}
	for _, dev := range fencejob.DevicesOn(d.machine.State(), d.name, time.Now()) {
		_, _, targets := dev.Plug(d.name)
		if targets && !dev.Disabled && dev.Agent == watchdogonly.Name && (watchdogonly.Device{}).Metadata().Values(dev.Params).Flag("software") {
			return softdog.Load(ctx, device)
		}
	}
	return nil
}

// followWitness wakes self-fencing when a witness joins or leaves, which the state does not show.
func (d *Daemon) followWitness(ctx context.Context) {
	views, cancel := d.member.Watch()
	defer cancel()
	for had, open := false, true; open; {
		if has := d.hasWitness(); has != had {
			had = has
			d.machine.changes.Notify()
		}
		select {
		case _, open = <-views:
		case <-ctx.Done():
			return
		}
	}
}

// selfFencingRetry is the pause after self-fencing failed to start.
const selfFencingRetry = 10 * time.Second

// selfFencingFault is the last attempt at self-fencing that has failed.
type selfFencingFault struct {
	want selfFencing
	why  string
	at   time.Time
}

// text is a warning for the status, or "". An attempt that works does not return, so a fault counts as
// mended once it is not renewed.
func (f *selfFencingFault) text(want selfFencing, now time.Time) string {
	if f == nil || f.want != want || now.Sub(f.at) > selfFencingRetry*3/2 {
		return ""
	}
	return "no watchdog will reset this node if it hangs: " + plain.OneLine(f.why)
}

// notWatched warns that the configured self-fencing does not run here, or is "".
func (d *Daemon) notWatched() string {
	f := d.unwatched.Load()
	if f == nil {
		return ""
	}
	return f.text(selfFencingOf(d.machine.State(), d.name, d.hasWitness()), time.Now())
}

// runSelfFencing keeps self-fencing in line with the configuration until [Daemon.endSelfFencing] is called.
// If ctx ends first, the watchdog stays armed.
func (d *Daemon) runSelfFencing(ctx context.Context) {
	defer close(d.selfFencingEnded)
	var tried selfFencing // the configuration whose run has ended; not repeated before retry
	var retry <-chan time.Time
	said := ""
	record := selfFencingRecordIn(d.cfg.RunDir)
	var recorded *selfFencing
	wanted := func() selfFencing {
		if !d.member.Replayed() {
			return record.duringReplay(d.machine.State(), d.name, d.member.View().Boot)
		}
		want := selfFencingOf(d.machine.State(), d.name, d.hasWitness())
		if recorded == nil || *recorded != want {
			recorded = &want
			if err := record.write(want); err != nil {
				d.log.Warn("cannot save the watchdog configuration for the next daemon start", "error", err)
			}
		}
		return want
	}
	for {
		changed := d.machine.Changed()
		want := wanted()
		if want != tried {
			tried, retry = selfFencing{}, nil
		}
		if want != tried { // so it is not the zero value
			over, err := d.selfFenceWith(ctx, want, wanted)
			if over {
				return
			}
			if errors.Is(err, errReconfigured) { // the configuration may have changed back by now
				said = ""
				continue
			}
			tried, retry = want, nil // without an error, the watchdog was released on request
			if err == nil {
				said = ""
			} else {
				retry = time.After(selfFencingRetry)
				d.unwatched.Store(&selfFencingFault{want, err.Error(), time.Now()})
				if said != err.Error() {
					said = err.Error()
					d.log.Error("the watchdog is not armed: neither a hang nor an SBD message will reset this node", "error", err)
				}
			}
			continue
		}
		select {
		case <-changed:
		case <-retry:
			tried = selfFencing{}
		case <-d.retire:
			return
		case <-ctx.Done():
			return
		}
	}
}

var errReconfigured = errors.New("the watchdog was released because its configuration changed")

// selfFenceWith runs self-fencing until its configuration changes. over means that the daemon is
// ending.
func (d *Daemon) selfFenceWith(ctx context.Context, w selfFencing, wanted func() selfFencing) (over bool, err error) {
	leave, ended := make(chan bool, 2), make(chan error, 1)
	cfg, stopped := w.watcherConfig(d, d.member.View().Boot)
	cfg.DiskLost = func(path string, lost bool) { d.lostDisks.Store(path, lost) }
	var takeBack func()
	switch {
	case w.disks != "":
		cfg.Vouch, takeBack = d.confirmMembership, func() { leave <- false }
	case w.promised:
		if err := d.loadSoftdog(ctx, w.watchdog); err != nil {
			return ctx.Err() != nil, err
		}
		var end func()
		cfg.Machine, takeBack, end = d.startPromise(ctx, leave)
		cfg.Vouch = d.renewLease
		defer end()
	default:
		cfg.Vouch, takeBack = d.answers, func() { leave <- true }
	}
	d.work.Go(func() {
		err := watcher.Run(ctx, cfg, leave)
		d.lostDisks.Clear()
		if err == nil {
			stopped()
		}
		ended <- err
	})
	for leaving := false; ; {
		changed := d.machine.Changed()
		if !leaving && wanted() != w {
			leaving = true
			takeBack()
		}
		select {
		case <-changed:
		case idle := <-d.retire:
			if idle {
				leave <- true
				if err = <-ended; err == nil { // the next daemon has no watchdog to take over
					if err := selfFencingRecordIn(d.cfg.RunDir).write(selfFencing{}); err != nil {
						d.log.Warn("cannot record that the watchdog is disarmed; the next daemon will arm it while it reads its Raft log", "error", err)
					}
				}
			}
			return true, err
		case err := <-ended:
			if leaving && err == nil {
				err = errReconfigured
			}
			return ctx.Err() != nil, err
		}
	}
}

// confirmMembership asks a majority whether this node is a member and is not being fenced. Every ordered
// fencing is in the log before it begins.
func (d *Daemon) confirmMembership(ctx context.Context) error {
	if !d.member.Replayed() {
		return d.leaseFromPeers(ctx)
	}
	if err := d.member.Barrier(ctx); err != nil {
		return err
	}
	s := d.machine.State()
	if fencejob.WantsReboot(s.Fencing[d.name], d.member.View().Boot) {
		return errRebootOrdered
	}
	if !s.MayFeedWatchdog(d.name) {
		return errors.New("this node is not currently a member, or is being fenced")
	}
	return nil
}

var errRebootOrdered = errors.New("a majority of the cluster requested a reboot of this machine")

// rebootIfFenced is confirmMembership for watchdog-only fencing, and resets the machine at once if the
// log orders its reboot. A node without a promise could otherwise be neither fenced nor
// admitted. The others also learn sooner that it is off.
func (d *Daemon) rebootIfFenced(ctx context.Context) error {
	err := d.confirmMembership(ctx)
	if errors.Is(err, errRebootOrdered) {
		d.log.Error("this machine is fencing itself now", "reason", err)
		err = errors.Join(err, d.cfg.Machine.End(sbd.Reset))
	}
	return err
}

// answers checks that the membership loop responds.
func (d *Daemon) answers(ctx context.Context) error {
	_, err := d.member.Roster(ctx)
	return err
}

// endSelfFencing ends self-fencing at shutdown. If a resource may still run, the watchdog stays armed
// and resets the machine unless a new daemon starts in time. A second call does nothing.
func (d *Daemon) endSelfFencing(idle bool) {
	select {
	case d.retire <- idle:
		<-d.selfFencingEnded
	case <-d.selfFencingEnded:
	}
}
