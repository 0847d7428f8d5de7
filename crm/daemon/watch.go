package daemon

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing/builtin/slots"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/fencing/watcher"
)

// watching is how the configuration wants this node to be watched. The zero value
// is not at all.
type watching struct {
	slot    string // the name of its slot
	disks   string
	dog     string
	timeout time.Duration // the watchdog's, where no disk tells it
	vowed   bool          // others take this node for dead by its watchdog alone
	// virtual allows a watchdog that stands still together with its machine.
	virtual bool
}

// watchingOf finds the first device that fences a node by its slots, or else by its
// watchdog alone. Without either, the cluster's watchdog is good for a daemon that
// hangs, and nobody relies on it.
func watchingOf(s *state.State, node string) watching {
	var alone watching
	if c := s.Config.Cluster; c.WatchdogMS > 0 {
		alone = watching{slot: node, timeout: time.Duration(c.WatchdogMS) * time.Millisecond, dog: c.Watchdog, virtual: true}
	}
	for _, dev := range fencejob.Devices(s.Config.Policy) {
		_, slot, ok := dev.Plug(node)
		if !ok || dev.Disabled {
			continue
		}
		switch dev.Agent {
		case slots.Name:
			v := slots.Device{}.Metadata().Values(dev.Params)
			return watching{slot: slot, disks: strings.Join(slots.Disks(v.Text("devices")), " "), dog: v.Text("watchdog"), virtual: v.Flag("allow_virtual")}
		case watchdogonly.Name:
			v := watchdogonly.Device{}.Metadata().Values(dev.Params)
			if !alone.vowed && len(s.Nodes) >= fewest {
				alone = watching{slot: slot, timeout: v.Time("timeout"), vowed: true, dog: v.Text("watchdog"), virtual: v.Flag("allow_virtual")}
			}
		}
	}
	return alone
}

// watchRetry is between two attempts to watch a node that cannot be watched.
const watchRetry = 10 * time.Second

// runWatch has this node watched as the configuration wants it. It ends when
// [Daemon.unwatch] says so, or leaves the watchdog counting when ctx ends before.
func (d *Daemon) runWatch(ctx context.Context) {
	defer close(d.unwatched)
	var tried watching // what came to its end, and is not tried again before retry
	var retry <-chan time.Time
	said := ""
	for {
		changed := d.machine.bell.wait()
		want := watchingOf(d.machine.State(), d.name)
		if want != tried {
			tried, retry = watching{}, nil
		}
		if want != tried { // and is not nothing
			over, err := d.watchBy(ctx, want)
			if over {
				return
			}
			tried, retry = want, nil // without an error, somebody wanted it released
			if err == nil {
				said = ""
			} else {
				retry = time.After(watchRetry)
				if said != err.Error() {
					said = err.Error()
					d.log.Error("this node is not watched: neither a hang nor a message on the disks ends it", "error", err)
				}
			}
			continue
		}
		select {
		case <-changed:
		case <-retry:
			tried = watching{}
		case <-d.retire:
			return
		case <-ctx.Done():
			return
		}
	}
}

// watchBy watches until the configuration wants something else. over means that
// the daemon ends.
func (d *Daemon) watchBy(ctx context.Context, w watching) (over bool, err error) {
	leave, ended := make(chan bool, 2), make(chan error, 1)
	machine, vouch, takeBack := d.cfg.Machine, d.vouch, func() { leave <- false }
	timeout, stopped := w.timeout, func() {}
	switch {
	case w.disks != "":
		count := counting{d.cfg.Machine, filepath.Join(d.cfg.RunDir, "watchdog")}
		machine, timeout, stopped = count, count.left(), count.forget
	case w.vowed:
		var end func()
		machine, takeBack, end = d.vow(ctx, leave)
		vouch = d.obey
		defer end()
	default:
		vouch, takeBack = d.answers, func() { leave <- true }
	}
	d.work.Go(func() {
		err := watcher.Run(ctx, watcher.Config{
			Node: w.slot, Boot: d.member.View().Boot, Disks: strings.Fields(w.disks), Timeout: timeout,
			Machine: machine, Device: w.dog, Virtual: w.virtual, Vouch: vouch, Now: watcher.Now, Log: d.log.Named("watcher"),
		}, leave)
		if err == nil {
			stopped()
		}
		ended <- err
	})
	for leaving := false; ; {
		changed := d.machine.bell.wait()
		if !leaving && watchingOf(d.machine.State(), d.name) != w {
			leaving = true
			takeBack()
		}
		select {
		case <-changed:
		case idle := <-d.retire:
			if idle {
				leave <- true
				err = <-ended
			}
			return true, err
		case err := <-ended:
			return ctx.Err() != nil, err
		}
	}
}

// vouch asks a majority whether this node is a member that nobody fences. Whoever
// fences it has that in the log before.
func (d *Daemon) vouch(ctx context.Context) error {
	if err := d.member.Barrier(ctx); err != nil {
		return err
	}
	s := d.machine.State()
	if fencejob.Condemns(s.Fencing[d.name], d.member.View().Boot) {
		return errCondemned
	}
	if n := s.Nodes[d.name]; n == nil || n.Phase != state.PhaseMember || s.Fencing[d.name] != nil {
		return errors.New("this node is no member now, or is being fenced")
	}
	return nil
}

var errCondemned = errors.New("a majority wants this machine rebooted")

// obey is vouch for a node that only its own watchdog can fence. One that is not
// watched yet would wait for ever to be fenced, and to be let in before that; and the
// others know sooner that it is off.
func (d *Daemon) obey(ctx context.Context) error {
	err := d.vouch(ctx)
	if errors.Is(err, errCondemned) {
		d.log.Error("this machine ends now", "reason", err)
		err = errors.Join(err, d.cfg.Machine.End(sbd.Reset))
	}
	return err
}

// answers says that the membership loop turns.
func (d *Daemon) answers(ctx context.Context) error {
	_, err := d.member.Roster(ctx)
	return err
}

// unwatch ends the watch of a daemon that ends. If something may still run here,
// the watchdog goes on counting: a new daemon has that long to come, and the
// others to know that this machine will be reset.
func (d *Daemon) unwatch(idle bool) {
	d.retire <- idle
	<-d.unwatched
}
