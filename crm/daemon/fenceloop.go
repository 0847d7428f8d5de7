package daemon

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/node/fenceloop"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// fenceDriver carries out the effects of the fencing loop. Each request has a goroutine,
// so a stuck device or disk delays only the job that waits for it.
type fenceDriver struct {
	*Daemon
	stopped <-chan struct{} // closed when the loop takes no more events
	events  chan fenceloop.Event
	running map[fenceloop.ID]fenceRequest // used only by runFenceLoop's goroutine
}

// eventBuffer lets a fencing operation report without waiting for a step of the loop.
const eventBuffer = 64

// fenceRequest is a running request.
type fenceRequest struct {
	id      fenceloop.ID
	cancel  context.CancelFunc
	proceed chan error // holds the one answer to fenceloop.Confirmed
}

// runFenceLoop steps the fencing loop whenever the state or the view changes, or a request
// has something to report.
func (d *Daemon) runFenceLoop(ctx context.Context) {
	views, cancel := d.member.Watch()
	defer cancel()
	f := &fenceDriver{Daemon: d, stopped: ctx.Done(), events: make(chan fenceloop.Event, eventBuffer), running: map[fenceloop.ID]fenceRequest{}}
	loop := fenceloop.New(d.name, rand.Float64)
	var event fenceloop.Event = fenceloop.Started{Notes: readNotes(d.cfg.StateDir)}
	var published time.Time // the end of the latest pending "off" that was reported
	for ctx.Err() == nil {  // the loop must not see requests that the shutdown has ended
		changed := d.machine.Changed()
		d.resetIfOverrun()
		in := fenceloop.Input{State: d.machine.State(), View: d.member.View(), Now: time.Now(), MayRun: d.exec.MayRun, CutOff: d.cutOffFrom, Refuses: d.net.Refused, Unleased: d.lease.unleased}
		for _, effect := range loop.Step(in, event) {
			f.apply(ctx, effect)
		}
		if loop.EndsRuns() {
			d.jobs.EndRuns(d.name + " had no quorum")
		}
		d.fencesAnother.Store(loop.Fencing())
		if target, until := loop.PendingOff(); target != "" {
			d.pendingOff.Store(&pendingOff{target, until})
			if in.View.Quorum && !until.Equal(published) {
				published = until
				f.work.Go(func() { d.publishFaults(ctx) })
			}
		}
		if why := loop.TakeoverFailure(); why != "" {
			d.takeoverFailure.Store(&failure{why, in.Now})
		}
		if done, ok := event.(fenceloop.Done); ok {
			delete(f.running, done.ID)
		}
		event = fenceloop.Changed{}
		select {
		case event = <-f.events:
		case <-changed:
		case _, open := <-views:
			if !open {
				views = nil
			}
		case <-ctx.Done():
		}
	}
}

func (f *fenceDriver) apply(ctx context.Context, effect fenceloop.Effect) {
	switch e := effect.(type) {
	case fenceloop.Start:
		ctx, cancel := context.WithCancel(ctx)
		r := fenceRequest{id: e.ID, cancel: cancel, proceed: make(chan error, 1)}
		f.running[e.ID] = r
		f.work.Go(func() {
			defer cancel()
			f.send(f.perform(ctx, r, e.Request))
		})
	case fenceloop.Cancel:
		f.running[e.ID].cancel()
	case fenceloop.Proceed:
		f.running[e.ID].proceed <- e.Err
	case fenceloop.Log:
		f.log.Log(hclog.LevelFromString(string(e.Level)), e.Text, e.Fields...)
	}
}

func (f *fenceDriver) send(e fenceloop.Event) {
	select {
	case f.events <- e:
	case <-f.stopped:
	}
}

// perform runs one request to its end.
func (f *fenceDriver) perform(ctx context.Context, running fenceRequest, request fenceloop.Request) fenceloop.Done {
	done := fenceloop.Done{ID: running.id}
	switch r := request.(type) {
	case fenceloop.Sleep:
		_ = sleep.For(ctx, r.For)
	case fenceloop.LearnDevices:
		done.Devices = f.learnDevices(ctx, r.State, r.Target)
	case fenceloop.Fence:
		done.StillOff, done.Err = f.fence(ctx, running, r)
	case fenceloop.PowerOn:
		done.StillOff, done.Err = f.switchOn(ctx, r.Spec)
	case fenceloop.Unfence:
		_, done.Err = f.switchOn(ctx, r.Spec)
	case fenceloop.QueryPower:
		done.Power = f.fenceExec.Status(ctx, r.Target, r.Step)
	case fenceloop.PoweredOff:
		f.member.PoweredOff(r.Member, r.Boot)
	case fenceloop.Propose:
		done.Err = f.proposeWithRetry(ctx, r.Command)
	case fenceloop.TakeOver:
		done.Err = f.takeOver(ctx, r.Receipt, r.Command, false)
	case fenceloop.StartWithout:
		_, done.Err = f.member.TakeOver(ctx, r.Member, r.Boot, nil, false)
	case fenceloop.Barrier:
		wait, cancel := context.WithTimeout(ctx, proposalLimit)
		defer cancel()
		done.Err = f.Sync(wait)
	case fenceloop.WriteNote:
		done.Err = writeNote(f.cfg.StateDir, r.Fencing)
	case fenceloop.RemoveNote:
		done.Err = removeNote(f.cfg.StateDir, r.Target)
	case fenceloop.AwaitOldAgents:
		done.Err = f.awaitOldAgents(ctx)
	case fenceloop.StopResource:
		done.Err = f.stopResource(ctx, r)
	case fenceloop.StopUnleased:
		done.Err = f.stopUnleased(ctx, r.Action)
	case fenceloop.Restart:
		select {
		case f.rejoin <- struct{}{}:
		case <-ctx.Done():
		}
	case fenceloop.StopAll:
		f.exec.Find(ctx, r.Probes)
		f.stopFencedBoot(ctx)
	default:
		done.Err = fmt.Errorf("unknown request %T", r)
	}
	return done
}

func (f *fenceDriver) stopResource(ctx context.Context, r fenceloop.StopResource) error {
	result := f.exec.EndWhile(ctx, r.Action, func() bool { return fenceloop.StillIsolated(f.machine.State(), f.member.View(), r.Index) })
	f.logEnded(r.Action, result)
	if result.Status != agents.Done || result.Code != agents.OK {
		return errors.New(result.String())
	}
	return nil
}

func (f *fenceDriver) stopFencedBoot(ctx context.Context) {
	results := f.exec.EndAll(ctx)
	if n := f.machine.State().Nodes[f.name]; n != nil && n.Watchdog.Expired {
		return // it rejoins without a reboot
	}
	for _, name := range slices.Sorted(maps.Keys(results)) {
		f.log.Error("this node was fenced but is still running: its resources were stopped; reboot this machine", "resource", name, "result", results[name].String())
	}
}

// failure is why a takeover could not fence its target, and when that last held.
type failure struct {
	why string
	at  time.Time
}

// pendingOff is a node that may lose power until a time; see [fenceloop.Loop.PendingOff].
type pendingOff struct {
	target string
	until  time.Time
}

// offTarget returns the node that may still lose power by an abandoned request of this node, or "".
func (d *Daemon) offTarget() string {
	if p := d.pendingOff.Load(); p != nil && time.Now().Before(p.until) {
		return p.target
	}
	return ""
}

// takeoverFailed says why a takeover has failed since a time, or is "".
func (d *Daemon) takeoverFailed(since time.Time) string {
	if f := d.takeoverFailure.Load(); f != nil && !since.IsZero() && f.at.After(since) {
		return f.why
	}
	return ""
}

// TakeOver makes this node a majority after an operator has confirmed that the other node is
// off.
func (d *Daemon) TakeOver(ctx context.Context, r fencing.Receipt, who string, acceptLoss bool) error {
	d.log.Warn("an operator confirmed that the other node is off: taking over", "target", r.Target, "who", who, "accept-loss", acceptLoss)
	cmd := state.Command{By: who, TakeOver: &state.TakeOver{Reason: "confirmed by " + who, Receipt: r}}
	awaited := d.member.View().Named(r.Target).Awaited
	if err := d.takeOver(ctx, r, cmd, acceptLoss); err != nil || !awaited {
		return err
	}
	cmd.TakeOver.Record = true
	if err := d.proposeOnce(ctx, cmd); err != nil { // the membership has only ended its wait, and may await others
		d.log.Warn("cannot record this confirmation in the history", "error", err)
	}
	return nil
}

// takeOver makes this node a majority, with cmd as its first entry.
func (d *Daemon) takeOver(ctx context.Context, r fencing.Receipt, cmd state.Command, force bool) error {
	ctx, cancel := context.WithTimeout(ctx, proposalLimit)
	defer cancel()
	cmd.At = time.Now().UnixMilli()
	if cmd.TakeOver != nil {
		own := *cmd.TakeOver
		own.Heard, cmd.TakeOver = d.lastHeard(r.Target), &own
	}
	data, err := d.encode(cmd)
	if err != nil {
		return err
	}
	return refusalOf(d.member.TakeOver(ctx, r.Target, r.Boot, data, force))
}

// refusalOf returns the error of a proposal, or the state machine's refusal of its command.
func refusalOf(out membership.Outcome, err error) error {
	if answer, _ := out.Value.(state.Outcome); err == nil && answer.Refused != nil {
		return answer.Refused
	}
	return err
}

// Prospect describes the state from which this node would continue after [Daemon.Recover].
func (d *Daemon) Prospect(ctx context.Context) (*api.Recovery, error) {
	p, err := d.member.Prospect(ctx)
	if err != nil {
		return nil, err
	}
	out := &api.Recovery{Node: d.name, Voter: p.Voter, Majority: p.Majority, Last: p.Last, Term: p.LastTerm, Committed: p.Committed, Others: []api.Missing{}}
	for _, o := range p.Others {
		out.Others = append(out.Others, api.Missing{
			Name: o.Name, Voter: o.Voter, Witness: o.Witness, Heard: o.Heard, Last: o.Last, Term: o.LastTerm, Committed: o.Applied,
		})
	}
	return out, nil
}

// Recover makes this node a majority by itself.
func (d *Daemon) Recover(ctx context.Context, off []string, cmd state.Command) error {
	cmd.At = time.Now().UnixMilli()
	data, err := cmd.EncodeFor(core.Format) // a recovery raises the log to this program's format
	if err != nil {
		return err
	}
	return refusalOf(d.member.Recover(ctx, off, data))
}
