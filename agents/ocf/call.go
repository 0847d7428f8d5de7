package ocf

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/program"
)

const (
	// drain is how long after an agent's exit its last output is awaited. A
	// daemon that keeps the agent's stdout open must not hold the answer back.
	drain = 100 * time.Millisecond
	// reapWithin is how long a killed process may take to vanish before the
	// caller is told that the kernel does not let go of it.
	reapWithin = 300 * time.Millisecond
)

// command is one call of an agent.
type command struct {
	path    string
	action  string
	env     []string
	keepOut int // bytes of stdout to keep apart from the log; 0: none
}

// called is what came of it.
type called struct {
	err     error            // the program could not be started
	state   *os.ProcessState // nil: not started, or never seen to end
	stopped error            // the context's error, if that ended the call
	stuck   int              // process group that did not die by KILL; 0: none
	output  *output
}

// call runs the agent to its end, or to the end of ctx and a grace.
func (a *Agent) call(ctx context.Context, c command) *called {
	result := &called{output: newOutput(c.keepOut)}
	cmd := a.prepare(ctx, c, result.output)
	// Stops and monitors keep the daemon's priority: one that starves costs a recovery or the node.
	// Other actions may launch the service.
	how := program.Ordinary()
	how.Urgent = c.action == "stop" || c.action == "monitor" || c.action == "status"
	cmd.Starter = how.Launch
	if how.Urgent {
		cmd.Starter = how.Start
	}
	if result.err = cmd.Start(); result.err == nil {
		if errors.Is(cmd.Wait(), program.ErrSurvived) {
			result.stuck = cmd.Process.Pid
		} else {
			result.state = cmd.ProcessState // an error of the pipes changes nothing
		}
	}
	if cmd.Interrupted {
		result.stopped = ctx.Err()
	}
	return result
}

// prepare is the one place that decides how an agent's process is embedded in
// the system: today in a session, and so in a process group, of its own; a
// scope or cgroup for what it starts belongs here.
func (a *Agent) prepare(ctx context.Context, c command, out *output) *program.Cmd {
	cmd := program.Command(ctx, c.path, c.action)
	cmd.Env, cmd.Dir = c.env, "/"
	cmd.Stdout, cmd.Stderr = io.MultiWriter(&out.log, &out.stdout), io.MultiWriter(&out.log, &out.stderr)
	cmd.WaitDelay = drain
	cmd.Grace, cmd.AwaitGroup, cmd.KillWait = a.cfg.Grace, a.awaitGroup, reapWithin
	return cmd
}

// groupLives says whether any process of the group has not ended. Zombies do
// not count: an init that is slow to reap must not cost us the whole grace.
func groupLives(group int) bool {
	if errors.Is(syscall.Kill(-group, 0), syscall.ESRCH) {
		return false
	}
	all, err := proc.All()
	return err != nil || slices.ContainsFunc(all, func(s proc.Stat) bool { return s.Group == group })
}

// result renders what came of the call in the cluster's vocabulary.
func (c *called) result(ctx context.Context, req agents.Request) agents.Result {
	r := agents.Result{Status: agents.Failed, Code: agents.ErrGeneric, Output: c.output.log.String()}
	switch {
	case c.stopped != nil:
		r.Status, r.Reason = c.interrupted(ctx, req)
	case errors.Is(c.err, fs.ErrNotExist):
		r.Status, r.Code = agents.NotInstalled, agents.ErrInstalled
		r.Reason = fmt.Sprintf("agent %s cannot be run (check that its interpreter is installed): %v", req.Agent, c.err)
	case errors.Is(c.err, fs.ErrPermission):
		r.Code, r.Reason = agents.ErrPermission, fmt.Sprintf("agent %s cannot be run: %v", req.Agent, c.err)
	case c.err != nil:
		r.Reason = fmt.Sprintf("agent %s cannot be run: %v", req.Agent, c.err)
	case !c.state.Exited():
		r.Reason = fmt.Sprintf("agent %s was killed by %s during %s", req.Agent, signalOf(c.state), req.Action)
	default:
		r.Status, r.Code = agents.Done, agents.Code(c.state.ExitCode())
		r.Reason = reason(req.Action, r.Code, c.output.stderr.String(), r.Output)
	}
	return r
}

// interrupted tells a timeout from a caller that gave up.
func (c *called) interrupted(ctx context.Context, req agents.Request) (agents.Status, string) {
	status, why := agents.TimedOut, fmt.Sprintf("%s did not finish within %s", req.Action, req.Timeout)
	if ctx.Err() != nil {
		status, why = agents.Cancelled, fmt.Sprintf("%s was cancelled: %v", req.Action, ctx.Err())
	}
	if said := lastWords(c.output.stderr.String()); said != "" {
		why += "; last output: " + said
	}
	if c.stuck != 0 {
		why += fmt.Sprintf("; process %d did not exit after SIGKILL, see its state in /proc/%d/stack", c.stuck, c.stuck)
	}
	return status, why
}

func signalOf(state *os.ProcessState) string {
	ws, ok := state.Sys().(syscall.WaitStatus)
	if !ok {
		return state.String()
	}
	if ws.CoreDump() {
		return fmt.Sprintf("signal %d (%s, core dumped)", ws.Signal(), ws.Signal())
	}
	return fmt.Sprintf("signal %d (%s)", ws.Signal(), ws.Signal())
}
