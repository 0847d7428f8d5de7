package daemon

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/node/fenceloop"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/executor"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// runFenceTests answers the tests that wait for this node: would its devices
// fence the target, if it had to? Nothing is switched.
func (d *Daemon) runFenceTests(ctx context.Context) {
	begun := map[string]bool{}
	for {
		changed := d.machine.Changed()
		s := d.machine.State()
		for _, test := range s.FenceTests {
			if begun[test.ID] || !test.Awaits(d.name, max(s.Clock, d.member.View().ClusterTime(time.Now()).UnixMilli())) {
				continue
			}
			begun[test.ID] = true
			d.work.Go(func() {
				answer := d.testFencing(ctx, s, test.Target)
				if err := d.proposeWithRetry(ctx, state.Command{By: d.name, FenceTested: &state.FenceTested{ID: test.ID, Node: d.name, Answer: answer, Remember: true}}); err != nil && ctx.Err() == nil {
					d.log.Warn("the result of a fencing test arrived too late to be recorded", "target", test.Target, "error", err)
				}
			})
		}
		if notify.Wait(ctx, changed) != nil {
			return
		}
	}
}

// testFencing asks every device of every level, all at the same time, as they
// would be asked for the target.
func (d *Daemon) testFencing(ctx context.Context, s *state.State, target string) state.TestAnswer {
	list, levels, problems := d.planReboot(ctx, s, target)
	found := make([][]executor.Finding, len(list))
	var asked sync.WaitGroup
	for i, dev := range list {
		if level(levels, dev.Name) != 0 {
			asked.Go(func() { found[i] = d.fenceExec.Test(ctx, dev, target) })
		}
	}
	asked.Wait()
	runsOn := sync.OnceValue(func() bool { return d.runsOn(ctx, s.Nodes[target]) })
	answer := state.TestAnswer{Problems: problemTexts(problems)}
	for i, dev := range list {
		_, plug, _ := dev.Plug(target)
		for _, f := range found[i] {
			a := state.DeviceAnswer{Level: level(levels, dev.Name), Device: dev.Name, Action: string(f.Action), TookMS: f.Took.Milliseconds()}
			if f.Action == fencing.Status {
				a.Plug = plug
			}
			a.OK, a.Text = d.judgeAnswer(s, target, f)
			a.Foreign = f.OK() && !a.OK && switchesPower(levels, dev.Name) && runsOn()
			answer.Devices = append(answer.Devices, a)
		}
	}
	slices.SortStableFunc(answer.Devices, func(a, b state.DeviceAnswer) int { return a.Level - b.Level })
	answer.OK = slices.ContainsFunc(levels, func(l fencing.Level) bool { return works(l, answer.Devices) }) &&
		!slices.ContainsFunc(answer.Devices, func(a state.DeviceAnswer) bool { return a.Foreign })
	return answer
}

// planReboot returns the devices, and the levels in which they would reboot the target.
func (d *Daemon) planReboot(ctx context.Context, s *state.State, target string) ([]fencing.Device, []fencing.Level, []fencing.Problem) {
	devices := d.learnDevices(ctx, s, target)
	levels, problems := devices.Levels(s, target, fencing.Reboot)
	return devices.List, levels, problems
}

// alive is how fresh a heartbeat must be to contradict a device that calls its
// sender off.
const alive = time.Second

// judgeAnswer judges a device's answer. A device that reports a running node as off has another
// machine on that plug, and would switch the wrong one off.
func (d *Daemon) judgeAnswer(s *state.State, target string, f executor.Finding) (ok bool, text string) {
	n := s.Nodes[target]
	switch {
	case !f.OK():
		return false, f.Reason
	case f.Outcome == fencing.IsOff && n != nil && n.Phase == state.PhaseMember && time.Since(d.Heartbeat(target)) < alive:
		return false, fmt.Sprintf("reported as off, but %s is running: the configured plug belongs to another machine", target)
	}
	return true, string(f.Outcome)
}

// runsOn listens whether a node is still heard in the same boot. One that has just lost its power was
// rightly called off.
func (d *Daemon) runsOn(ctx context.Context, n *state.Node) bool {
	said := time.Now()
	if sleep.For(ctx, 2*alive) != nil {
		return false
	}
	beat := fenceloop.Heartbeat(d.machine.State(), d.member.View(), n.Name)
	return beat.Boot == n.Boot && beat.At.After(said.Add(alive))
}

func switchesPower(levels []fencing.Level, device string) bool {
	return slices.ContainsFunc(levels, func(l fencing.Level) bool {
		return slices.ContainsFunc(l.Steps, func(s fencing.Step) bool { return s.Device == device && s.Class == fencing.Power })
	})
}

// works says whether all devices of a level answered well. A person's step can
// not be tried, so a level with one proves nothing.
func works(l fencing.Level, answers []state.DeviceAnswer) bool {
	for _, step := range l.Steps {
		asked := false
		for _, a := range answers {
			if a.Device == step.Device {
				asked = true
				if !a.OK {
					return false
				}
			}
		}
		if !asked {
			return false
		}
	}
	return true
}

// level is the first level that a device is in; 0: none.
func level(levels []fencing.Level, device string) int {
	for _, l := range levels {
		if slices.ContainsFunc(l.Steps, func(s fencing.Step) bool { return s.Device == device }) {
			return l.Index
		}
	}
	return 0
}

func problemTexts(problems []fencing.Problem) []string {
	return lists.Map(problems, fencing.Problem.String)
}

// FenceLevels says how this node would fence another one.
func (d *Daemon) FenceLevels(ctx context.Context, target string) api.FenceLevels {
	list, levels, problems := d.planReboot(ctx, d.machine.State(), target)
	out := api.FenceLevels{Target: target, From: d.name, Levels: []api.FenceLevel{}, Absent: problemTexts(append(problems, fencing.Absent(target, list, levels, problems)...))}
	for _, l := range levels {
		level := api.FenceLevel{Index: l.Index}
		for _, step := range l.Steps {
			level.Devices = append(level.Devices, api.FenceStep{Device: step.Device, Class: string(step.Class), Text: step.String()})
		}
		out.Levels = append(out.Levels, level)
	}
	return out
}
