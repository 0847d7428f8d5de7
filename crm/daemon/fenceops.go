package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/internal/node/fenceloop"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/executor"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/reserve"
)

// fence runs a fencing operation and passes its findings and its receipt to the loop.
func (f *fenceDriver) fence(ctx context.Context, running fenceRequest, r fenceloop.Fence) (stillOff string, err error) {
	log := f.log.With("target", r.Spec.Target, "fencing", r.Fencing.ID, "attempt", r.Fencing.Attempt)
	beats, others, stop := f.beats(ctx, r.Spec.Target)
	defer stop()
	_, err = f.fenceExec.Run(ctx, r.Spec, beats, executor.Hooks{
		Others: others,
		Latest: func() fencing.TargetBeat {
			return fenceloop.Heartbeat(f.machine.State(), f.member.View(), r.Spec.Target)
		},
		Progress: func(e fencing.Effect) {
			logEffect(log, e)
			switch e := e.(type) {
			case fencing.Doubted:
				f.send(fenceloop.Doubted{ID: running.id, Doubt: e.Doubt})
			case fencing.Done:
				stillOff = e.Dark
			}
		},
		Record: func(_ context.Context, receipt fencing.Receipt) error {
			f.send(fenceloop.Confirmed{ID: running.id, Receipt: receipt})
			select {
			case err := <-running.proceed: // the loop answers a cancelled request too
				return err
			case <-f.stopped:
				return context.Canceled
			}
		},
	})
	return stillOff, err
}

// switchOn runs an operation that only gives "on".
func (f *fenceDriver) switchOn(ctx context.Context, spec fencing.Spec) (stillOff string, err error) {
	log := f.log.With("target", spec.Target)
	_, err = f.fenceExec.Run(ctx, spec, nil, executor.Hooks{Progress: func(e fencing.Effect) {
		logEffect(log, e)
		if done, ok := e.(fencing.Done); ok {
			stillOff = done.Dark
		}
	}})
	return stillOff, err
}

// runFenceMetadata asks the agents of each configuration what they can, so that no fencing waits for that.
func (d *Daemon) runFenceMetadata(ctx context.Context) {
	for ctx.Err() == nil {
		st := d.machine.State()
		for _, dev := range fencejob.Devices(st.Config.Policy) {
			d.agents.stonith.run.Remember(ctx, dev.Agent)
		}
		_ = d.machine.Await(ctx, func(s *state.State) bool { return s.Config.Version != st.Config.Version }) // it fails when ctx has ended
	}
}

// learnDevices asks the agent of each configured device what it can do for the target.
func (d *Daemon) learnDevices(ctx context.Context, s *state.State, target string) fenceloop.Devices {
	out := fenceloop.Devices{LacksSecret: map[string]bool{}}
	for _, dev := range fencejob.DevicesOn(s, d.name, time.Now()) {
		dev, err := d.secret.withSecrets(dev)
		if err != nil {
			out.LacksSecret[dev.Name] = true
		}
		learnt, problems := d.fenceExec.Learn(ctx, dev, target)
		out.List, out.Problems = append(out.List, learnt), append(out.Problems, problems...)
	}
	return out
}

// device is one configured fence device as it is now.
func (d *Daemon) device(name string) (fencing.Device, bool) {
	dev, ok := d.configuredDevice(name)
	dev, _ = d.secret.withSecrets(dev) // lacksSecret tells
	return dev, ok
}

// lacksSecret names a secret of a fence device that this node does not have. A login without it
// would be answered with "wrong password", and might lock the account.
func (d *Daemon) lacksSecret(name string) error {
	dev, _ := d.configuredDevice(name)
	_, err := d.secret.withSecrets(dev)
	return err
}

func (d *Daemon) configuredDevice(name string) (fencing.Device, bool) {
	for _, dev := range fencejob.DevicesOn(d.machine.State(), d.name, time.Now()) {
		if dev.Name == name {
			return dev, true
		}
	}
	return fencing.Device{}, false
}

// beats feeds a fencing operation the heartbeats of the target and of the other members. The
// operation rejects a device's "off" if the target keeps sending, or if another node falls
// silent.
func (d *Daemon) beats(ctx context.Context, target string) (<-chan fencing.TargetBeat, <-chan fencing.OthersHeard, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	ch, others := make(chan fencing.TargetBeat), make(chan fencing.OthersHeard)
	d.work.Go(func() {
		tick := time.NewTicker(10 * time.Millisecond) // this interval adds to the failover time
		defer tick.Stop()
		var last time.Time
		for {
			view := d.member.View()
			if beat := fenceloop.SignOfLife(d.machine.State(), view, target); beat.At.After(last) {
				last = beat.At
				select {
				case ch <- beat:
				case <-ctx.Done():
					return
				}
			}
			select {
			case others <- fencejob.Others(d.machine.State(), view, target, time.Now()):
			case <-ctx.Done():
				return
			}
			if notify.Wait(ctx, tick.C) != nil {
				return
			}
		}
	})
	return ch, others, cancel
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

// fenceLock opens a file that every fence agent of this daemon inherits. Once this daemon has
// locked it, a later daemon can lock it only after this one and all its fence agents have
// ended.
func fenceLock(runDir string) (*os.File, error) {
	f, err := os.OpenFile(filepath.Join(runDir, "fence-agents.lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("cannot acquire the lock for running fence agents: %w", err)
	}
	return f, nil
}

// oldAgentsLimit is how long an earlier daemon's fence agents are waited for at a time.
const oldAgentsLimit = time.Minute

// awaitOldAgents waits until the fence agents of earlier daemons have ended.
func (d *Daemon) awaitOldAgents(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, oldAgentsLimit)
	defer cancel()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		err := unix.Flock(int(d.fenceLock.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		switch {
		case err == nil:
			return nil
		case !errors.Is(err, unix.EWOULDBLOCK) && !errors.Is(err, unix.EINTR):
			return fmt.Errorf("%s: %w", d.fenceLock.Name(), err)
		}
		if notify.Wait(ctx, tick.C) != nil {
			return fmt.Errorf("a fence agent started by a previous daemon has not exited: find it with 'fuser %s' and kill it, or reboot this machine", d.fenceLock.Name())
		}
	}
}

// A fencing note is a file in the state directory which says that a node may have been
// switched off. Package fenceloop decides when one is written and removed.
const notePrefix, noteSuffix = "shot-", ".json"

func notePath(dir, target string) string { return filepath.Join(dir, notePrefix+target+noteSuffix) }

func writeNote(dir string, f state.Fencing) error {
	data, err := json.Marshal(f)
	if err != nil {
		return err
	}
	return reserve.In(MembershipDir(dir)).WriteFile(notePath(dir, f.Target), data)
}

func removeNote(dir, target string) error {
	if err := os.Remove(notePath(dir, target)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// readNotes returns the notes in dir, and removes those that can not be read.
func readNotes(dir string) []state.Fencing {
	var notes []state.Fencing
	names, _ := fs.Glob(os.DirFS(dir), notePrefix+"*"+noteSuffix) // the pattern is well formed
	for _, name := range names {
		var f state.Fencing
		path := filepath.Join(dir, name)
		data, err := os.ReadFile(path)
		if err != nil || json.Unmarshal(data, &f) != nil || notePath(dir, f.Target) != path {
			_ = os.Remove(path) // if it stays, the next start skips it again
			continue
		}
		notes = append(notes, f)
	}
	return notes
}
