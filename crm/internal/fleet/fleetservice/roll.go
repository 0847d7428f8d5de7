package fleetservice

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
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roller"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/runner"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// Rolls drives a roll on the leader and runs this node's commands for it.
type Rolls struct {
	local.Node
	StateDir         string
	RunDir           string
	OwnsMachine      bool // false in a demo or a test, which must not take its machine down
	Cluster          func() api.Cluster
	Locks            func(node string) []string
	Leadership       func() *local.Leadership
	Order            local.OrderFunc
	Peer             local.PeerFunc
	ProposeWithRetry local.ProposeFunc
	Settle           func(context.Context, func(*inquiry.Answers))
	Guard            func(context.Context) (finish func() error) // protects the resources from a command

	guarded  uint64   // the token of the latest command for which guard was called
	finishes sync.Map // by token, the result of guard for each command that has not exited
}

// Run drives a roll while this node leads, and does this node's own part of it.
func (s *Rolls) Run(ctx context.Context) {
	var both sync.WaitGroup
	both.Go(func() { s.driveRoll(ctx) })
	both.Go(func() { s.serveRoll(ctx) })
	both.Wait()
}

// driveRoll takes at most a fifth of a processor, so that the controller keeps its pace.
func (s *Rolls) driveRoll(ctx context.Context) {
	var memory roller.Roller
	for ctx.Err() == nil {
		changed, pause := s.Machine.Applied(), time.Duration(0)
		var look <-chan time.Time
		if led, st := s.Leadership(), s.Machine.State(); led == nil || !roller.HasWork(st) {
			memory = roller.Roller{}
		} else {
			var cmd *state.Command
			was, world := memory, preview.World{Cluster: s.Cluster(), Now: time.Now(), Locks: s.Locks}
			s.Settle(ctx, func(answers *inquiry.Answers) {
				began := time.Now()
				memory, cmd = was.Step(st, world, answers)
				pause += 4 * time.Since(began)
			})
			if cmd != nil && ctx.Err() == nil {
				cmd.At = time.Now().UnixMilli()
				s.Order(ctx, led.Term, *cmd) // the next look finds what came of it
			}
			look, pause = time.After(roller.LookEvery), max(pause, 20*time.Millisecond)
		}
		_ = sleep.For(ctx, pause)
		select {
		case <-changed:
		case <-look:
		case <-ctx.Done():
		}
	}
}

func (s *Rolls) rollOutputDir() string { return filepath.Join(s.StateDir, "roll-output") }

// serveRoll runs what a roll orders from this node, under a supervisor that outlives the daemon.
func (s *Rolls) serveRoll(ctx context.Context) {
	if s.Machine.Await(ctx, func(*state.State) bool { return s.Joined() }) != nil {
		return
	}
	commands := runner.New(runner.Config{
		Node: s.Name, RunDir: filepath.Join(s.RunDir, "roll"), OutputDir: s.rollOutputDir(), Log: s.Log.Named("roll"),
		Report: func(ctx context.Context, token uint64, end jobstate.End) {
			s.ReportEnd(ctx, s.ProposeWithRetry, token, s.finishCommand(token, end), func(r jobstate.Report) state.Command { return state.Command{ReportRoll: &state.ReportRoll{Report: r}} })
		},
	})
	defer commands.Close()
	hourly := time.NewTicker(time.Hour)
	defer hourly.Stop()
	for boot, seen := s.View().Boot, new(roll.Roll); ctx.Err() == nil; {
		changed := s.Machine.Changed()
		if st := s.Machine.State(); st.Roll != seen {
			seen = st.Roll
			s.carryRoll(ctx, commands, st, boot)
			s.sweepRollFiles(seen)
		}
		select {
		case <-changed:
		case <-hourly.C:
			s.sweepRollFiles(seen)
		case <-ctx.Done():
		}
	}
}

func (s *Rolls) carryRoll(ctx context.Context, commands *runner.Runner, st *state.State, boot uint64) {
	var tasks []runner.Task
	if t := st.Roll.Order(s.Name, boot); t != nil {
		if t.Step == roll.Running && !st.Roll.Reboots() && t.Token != s.guarded {
			s.guarded = t.Token
			s.finishes.Store(t.Token, s.Guard(ctx))
		}
		tasks = append(tasks, runner.Task{Token: t.Token, Title: fmt.Sprint("roll/", st.Roll.ID), Order: func() (runner.Order, error) { return s.rollOrder(st, t.Step) }})
	}
	own := st.Roll.Turn(s.Name)
	commands.Carry(tasks, func(token uint64) bool { return own != nil && token < own.Token })
}

// finishCommand turns the result of a command into a failure if the command started a second copy of a resource.
func (s *Rolls) finishCommand(token uint64, end jobstate.End) jobstate.End {
	finish, ok := s.finishes.LoadAndDelete(token)
	if !ok {
		return end
	}
	if err := finish.(func() error)(); err != nil && end.Result == jobstate.OK {
		end.Result, end.Why = jobstate.Failed, err.Error()
	} else if err != nil {
		end.Why += "; " + err.Error()
	}
	return end
}

const (
	// needsReboot exits with 1 if the machine needs a reboot, with 0 if not, and with 2 if that is unknown. The markers
	// and needs-restarting come from optional packages, so their absence proves nothing. A container has no kernel of
	// its own. Debian may replace a kernel without changing its version.
	needsReboot = `if [ -e /run/reboot-required ] || [ -e /run/reboot-needed ]; then exit 1; fi
if command -v needs-restarting >/dev/null; then exec needs-restarting -r; fi
if [ -e /run/systemd/container ]; then exit 0; fi
newest=$(ls -v /boot/vmlinu[xz]-[0-9]* 2>/dev/null | grep -v '[.]old$' | tail -n 1)
if [ -z "$newest" ]; then echo "found neither needs-restarting nor a versioned kernel in /boot; reboot without --if-needed"; exit 2; fi
[ "${newest##*/vmlinu?-}" = "$(uname -r)" ] && [ "$(stat -L -c %Z "$newest")" -le "$(sed -n 's/^btime //p' /proc/stat)" ]`
	reboot = `if [ -d /run/systemd/system ]; then exec systemctl reboot; fi; exec reboot`
)

// rollOrder makes the command of a step. One word with blanks goes to the shell.
func (s *Rolls) rollOrder(st *state.State, step roll.Step) (runner.Order, error) {
	r, o := st.Roll, runner.Order{Timeout: st.Roll.Timeout}
	if why := st.WhyNoRoll(); why != "" {
		return o, errors.New(why)
	}
	own := map[string]string{"HOLDFAST_NODE": s.Name, "HOLDFAST_ROLL": fmt.Sprint(r.ID)}
	if r.File != "" {
		own["HOLDFAST_FILE"], o.Directory = r.File, filepath.Dir(r.File)
		if _, err := os.Stat(r.File); err != nil || !isOurs(o.Directory) {
			return o, fmt.Errorf("%s is missing, or its directory belongs to another user", r.File)
		}
	}
	for _, name := range mapkeys.Sorted(own) {
		o.Environment = append(o.Environment, name+"="+own[name])
	}
	switch {
	case step == roll.Asking:
		o.Words, o.Timeout = remoteexec.Shell(needsReboot), 5*time.Minute
	case r.Reboots() && !s.OwnsMachine:
		return o, errors.New("this daemon is not the system daemon: it uses a different runtime directory")
	case r.Reboots():
		o.Words = remoteexec.Shell(reboot)
	case len(r.Command) == 1 && strings.ContainsAny(r.Command[0], " \t\n"):
		o.Words = remoteexec.Shell(r.Command[0])
	default:
		o.Words = runner.Expand(r.Command, own)
	}
	s.Log.Info("starting this node's step of a rolling change", "roll", r.ID, "by", r.By, "step", step, "what", r.What())
	return o, nil
}

// isOurs says whether this daemon's user has made a folder. In /var/tmp everybody could have.
func isOurs(dir string) bool {
	info, err := os.Lstat(dir)
	return err == nil && info.IsDir() && int(info.Sys().(*syscall.Stat_t).Uid) == os.Geteuid()
}

// sweepRollFiles removes the file of a roll that is over. One that no roll names may be for the next, so it gets a day.
func (s *Rolls) sweepRollFiles(r *roll.Roll) {
	folders, _ := filepath.Glob(roll.Folders + "*") // the pattern is good
	for _, dir := range folders {
		info, err := os.Lstat(dir)
		named, old := r != nil && filepath.Dir(r.File) == dir, err == nil && time.Since(info.ModTime()) > 24*time.Hour
		if isOurs(dir) && (named && !r.Open() || !named && old && s.OwnsMachine) {
			_ = os.RemoveAll(dir) // the next sweep tries again
		}
	}
}

// RollOutput asks a member for the output of its latest command of a roll.
func (s *Rolls) RollOutput(ctx context.Context, node string, token uint64, offset int64) (*apitypes.RunOutput, error) {
	if node == s.Name {
		data, from := runner.Read(s.rollOutputDir(), token, offset)
		return &apitypes.RunOutput{Data: data, Offset: from}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, local.OutputLimit)
	defer cancel()
	return local.Ask(s.Peer, node, func(c *api.Client) (*apitypes.RunOutput, error) { return c.RollOutput(ctx, node, offset) })
}
