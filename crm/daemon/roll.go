package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roller"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/runner"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// runRoll drives a roll while this node leads, and does this node's own part of it.
func (d *Daemon) runRoll(ctx context.Context) {
	var both sync.WaitGroup
	both.Go(func() { d.driveRoll(ctx) })
	both.Go(func() { d.serveRoll(ctx) })
	both.Wait()
}

// driveRoll takes at most a fifth of a processor, so that the controller keeps its pace.
func (d *Daemon) driveRoll(ctx context.Context) {
	var memory roller.Roller
	for ctx.Err() == nil {
		changed, pause := d.machine.entries.wait(), time.Duration(0)
		var look <-chan time.Time
		if led, st := d.led.Load(), d.State(); led == nil || !st.Roll.Open() {
			memory = roller.Roller{}
		} else {
			var cmd *state.Command
			was, world := memory, preview.World{Cluster: d.Cluster(), Now: time.Now()}
			ops.Settle(ctx, d, func(answers *inquiry.Answers) {
				began := time.Now()
				memory, cmd = was.Step(st, world, answers)
				pause += 4 * time.Since(began)
			})
			if cmd != nil && ctx.Err() == nil {
				cmd.At = time.Now().UnixMilli()
				d.order(ctx, led.term, *cmd) // the next look finds what came of it
			}
			look, pause = time.After(roller.LookEvery), max(pause, 20*time.Millisecond)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
		select {
		case <-changed:
		case <-look:
		case <-ctx.Done():
		}
	}
}

func (d *Daemon) rollOutputDir() string { return filepath.Join(d.cfg.StateDir, "roll-output") }

// serveRoll runs what a roll orders from this node, under a supervisor that outlives the daemon.
func (d *Daemon) serveRoll(ctx context.Context) {
	if d.machine.await(ctx, func(*state.State) bool { return d.joined() }) != nil {
		return
	}
	commands := runner.New(runner.Config{
		Node: d.name, RunDir: filepath.Join(d.cfg.RunDir, "roll"), OutputDir: d.rollOutputDir(), Log: d.log.Named("roll"),
		Report: func(ctx context.Context, token uint64, end jobstate.End) {
			d.reportEnd(ctx, token, end, func(r jobstate.Report) state.Command { return state.Command{ReportRoll: &state.ReportRoll{Report: r}} })
		},
	})
	defer commands.Close()
	hourly := time.NewTicker(time.Hour)
	defer hourly.Stop()
	for boot, seen := d.member.View().Boot, new(roll.Roll); ctx.Err() == nil; {
		changed := d.machine.changes.wait()
		if st := d.State(); st.Roll != seen {
			seen = st.Roll
			d.carryRoll(commands, st, boot)
			d.sweepRollFiles(seen)
		}
		select {
		case <-changed:
		case <-hourly.C:
			d.sweepRollFiles(seen)
		case <-ctx.Done():
		}
	}
}

func (d *Daemon) carryRoll(commands *runner.Runner, st *state.State, boot uint64) {
	var tasks []runner.Task
	if t := st.Roll.Order(d.name, boot); t != nil {
		tasks = append(tasks, runner.Task{Token: t.Token, Title: fmt.Sprint("roll/", st.Roll.ID), Order: func() (runner.Order, error) { return d.rollOrder(st, t.Step) }})
	}
	own := st.Roll.Turn(d.name)
	commands.Carry(tasks, func(token uint64) bool { return own != nil && token < own.Token })
}

const (
	// needsReboot ends with 1 if the machine needs a reboot, and with 0 if not, as needs-restarting does.
	needsReboot = `if [ -e /run/reboot-required ] || [ -e /run/reboot-needed ]; then exit 1; fi
if command -v needs-restarting >/dev/null; then exec needs-restarting -r; fi`
	reboot = `if [ -d /run/systemd/system ]; then exec systemctl reboot; fi; exec reboot`
)

// rollOrder makes the command of a step. One word with blanks goes to the shell.
func (d *Daemon) rollOrder(st *state.State, step roll.Step) (runner.Order, error) {
	r, o := st.Roll, runner.Order{Timeout: st.Roll.Timeout}
	if why := st.WhyNoRoll(); why != "" {
		return o, errors.New(why)
	}
	own := map[string]string{"HOLDFAST_NODE": d.name, "HOLDFAST_ROLL": fmt.Sprint(r.ID)}
	if r.File != "" {
		own["HOLDFAST_FILE"], o.Directory = r.File, filepath.Dir(r.File)
		if _, err := os.Stat(r.File); err != nil || !isOurs(o.Directory) {
			return o, fmt.Errorf("%s is missing, or its folder is another user's", r.File)
		}
	}
	for _, name := range mapkeys.Sorted(own) {
		o.Environment = append(o.Environment, name+"="+own[name])
	}
	switch {
	case step == roll.Asking:
		o.Words, o.Timeout = remoteexec.Shell(needsReboot), 5*time.Minute
	case r.Reboots() && !d.ownsMachine():
		return o, errors.New("this daemon is not the machine's own, since it has another run-time folder")
	case r.Reboots():
		o.Words = remoteexec.Shell(reboot)
	case len(r.Command) == 1 && strings.ContainsAny(r.Command[0], " \t\n"):
		o.Words = remoteexec.Shell(r.Command[0])
	default:
		o.Words = runner.Expand(r.Command, own)
	}
	d.log.Info("a roll has come to this node", "roll", r.ID, "by", r.By, "step", step, "what", r.What())
	return o, nil
}

// isOurs says whether this daemon's user has made a folder. In /var/tmp everybody could have.
func isOurs(dir string) bool {
	info, err := os.Lstat(dir)
	return err == nil && info.IsDir() && int(info.Sys().(*syscall.Stat_t).Uid) == os.Geteuid()
}

// ownsMachine is false in a demo or a test, which must not take its machine down.
func (d *Daemon) ownsMachine() bool { return d.cfg.RunDir == DefaultConfig().RunDir }

// sweepRollFiles removes the file of a roll that is over. One that no roll names may be for the next, so it gets a day.
func (d *Daemon) sweepRollFiles(r *roll.Roll) {
	folders, _ := filepath.Glob(roll.Folders + "*") // the pattern is good
	for _, dir := range folders {
		info, err := os.Lstat(dir)
		named, old := r != nil && filepath.Dir(r.File) == dir, err == nil && time.Since(info.ModTime()) > 24*time.Hour
		if isOurs(dir) && (named && !r.Open() || !named && old && d.ownsMachine()) {
			_ = os.RemoveAll(dir) // the next sweep tries again
		}
	}
}

// RollOutput asks a member for the output of its latest command of a roll.
func (d *Daemon) RollOutput(ctx context.Context, node string, token uint64, offset int64) (*apitypes.RunOutput, error) {
	if node == d.name {
		data, from := runner.Read(d.rollOutputDir(), token, offset)
		return &apitypes.RunOutput{Data: data, Offset: from}, nil
	}
	return d.outputOf(ctx, node, func(ctx context.Context, c *api.Client) (*apitypes.RunOutput, error) {
		return c.RollOutput(ctx, node, offset)
	})
}
