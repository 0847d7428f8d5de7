package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// Runner runs fence agents.
type Runner struct {
	Path      []string      // directories to look for agents, in order
	Env       []string      // the whole environment of an agent
	KillGrace time.Duration // between SIGTERM and SIGKILL
	// PipeGrace is how long, after an agent has ended, its output may be held
	// open by a process that it left behind.
	PipeGrace time.Duration
	MaxOutput int // bytes kept of standard output, and of standard error
	// Held, if set, is a file that every agent has open while it runs: by a lock on it one
	// can tell whether any is left, also after this process has gone.
	Held *os.File
}

// DefaultRunner returns a runner for the agents of this machine. HOME is given
// because agents of cloud providers keep their credentials there.
func DefaultRunner() Runner {
	return Runner{
		Path:      []string{"/usr/sbin", "/usr/lib/holdfast/fence", "/usr/local/sbin", "/sbin"},
		Env:       []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C", "HOME=/root"},
		KillGrace: time.Second,
		PipeGrace: 250 * time.Millisecond,
		MaxOutput: 64 << 10,
	}
}

// Request is one run of an agent.
type Request struct {
	Agent   string // name or absolute path
	Action  fencing.Action
	Params  map[string]string // without "action"
	Timeout time.Duration     // must be positive
	// Boot is the target's boot that is meant; 0: not known. Programs are not told.
	Boot uint64
	// Shot is set in a fence test: the timeout that a real off or reboot would get.
	Shot time.Duration
}

// agentTimeouts are the parameters by which agents limit their own steps, and which disable_timeout overrides.
var agentTimeouts = []string{"login_timeout", "power_timeout", "shell_timeout"}

func (r Request) setsAgentTimeouts() bool {
	return slices.ContainsFunc(agentTimeouts, func(name string) bool { return r.Params[name] != "" })
}

// withoutDefaultTimeouts disables the step timeouts that the user has not set, as Pacemaker does for
// all three. Otherwise setting one of them would bring back the agent's short defaults for the others.
func (r Request) withoutDefaultTimeouts() Request {
	if !r.setsAgentTimeouts() || r.Params["disable_timeout"] != "" {
		return r
	}
	r.Params = maps.Clone(r.Params)
	for _, name := range agentTimeouts {
		r.Params[name] = cmp.Or(r.Params[name], "0")
	}
	return r
}

// Result is how a run ended.
type Result struct {
	Outcome fencing.Outcome
	Code    int    // exit code; -1 if there is none
	Reason  string // why it did not succeed: one line, without secrets
	Stdout  string // bounded, secrets replaced
	Stderr  string // bounded, secrets replaced
	Took    time.Duration

	raw string // standard output as it came, for parsing
}

// Err returns nil if the agent gave the answer that its action asks for, and
// the reason as an error otherwise. A status of on or off is an answer.
func (r Result) Err() error {
	switch r.Outcome {
	case fencing.Succeeded, fencing.IsOn, fencing.IsOff:
		return nil
	}
	return errors.New(r.Reason)
}

// Run runs an agent once. It returns when the agent has answered, at the
// deadline, or when ctx ends, in any case within the grace times of the runner.
func (r Runner) Run(ctx context.Context, req Request) Result {
	began := time.Now()
	result := r.run(ctx, req)
	result.Took = time.Since(began)
	return result
}

func (r Runner) run(ctx context.Context, req Request) Result {
	failed := func(format string, args ...any) Result {
		return Result{Outcome: fencing.Failure, Code: -1, Reason: fmt.Sprintf(format, args...)}
	}
	path, err := r.Find(req.Agent)
	if err != nil {
		return failed("%v", err)
	}
	input, err := input(req.withoutDefaultTimeouts())
	if err != nil {
		return failed("fence agent %s: %v", req.Agent, err)
	}
	if req.Timeout <= 0 {
		return failed("fence agent %s %s: the timeout is not positive", req.Agent, req.Action)
	}
	if !req.setsAgentTimeouts() { // agents then leave the time limit to their caller
		r.Env = append(slices.Clip(r.Env), "PCMK_service=pacemaker-fenced")
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	p := r.prepare(ctx, path, input)
	if err := p.Start(); err == nil {
		defer time.AfterFunc(req.Timeout, func() { cancel(errExpired) }).Stop()
		// The error is the exit code, or an output held open by a process that has
		// left the group; both are seen elsewhere.
		_ = p.Wait()
	} else if !p.Interrupted {
		return failed("fence agent %s %s: %v", req.Agent, req.Action, err)
	}
	return r.judge(req, p, context.Cause(ctx))
}

// errExpired is the cause with which the request's timeout cancels a run.
var errExpired = errors.New("the timeout has expired")

// judge turns an ended process into a result. cause explains an interruption.
func (r Runner) judge(req Request, p *process, cause error) Result {
	secrets := secretsOf(req.Params)
	for _, variable := range r.Env { // a proxy's address may contain a password
		name, value, _ := strings.Cut(variable, "=")
		secrets = append(secrets, secretsOf(map[string]string{name: value})...)
	}
	res := Result{
		Outcome: fencing.Failure, Code: p.ProcessState.ExitCode(), raw: p.stdout.String(),
		Stdout: secrets.hide(p.stdout.String()), Stderr: secrets.hide(p.stderr.String()),
	}
	prefix := fmt.Sprintf("%s %s", req.Agent, req.Action)
	said := ""
	if line := lastLine(res.Stderr); line != "" {
		said = ": " + line
	} else if line := lastLine(res.Stdout); line != "" && req.Action != fencing.Metadata {
		said = ": " + line
	}
	signal := p.signal()
	switch {
	case p.Interrupted && errors.Is(cause, errExpired):
		res.Outcome, res.Reason = fencing.TimedOut, fmt.Sprintf("%s: no answer within %v%s", prefix, req.Timeout, said)
	case p.Interrupted:
		res.Outcome, res.Reason = fencing.Stopped, prefix+": cancelled before it answered"
	case signal != 0:
		res.Reason = fmt.Sprintf("%s: killed by signal %d (%v)%s", prefix, signal, signal, said)
	case req.Action == fencing.Status && res.Code == 0:
		res.Outcome = fencing.IsOn
	case req.Action == fencing.Status && res.Code == 2:
		res.Outcome = fencing.IsOff
	case req.Action == fencing.Monitor && res.Code == 2, res.Code == 0:
		// A device for one machine may answer a monitor by that machine's state.
		res.Outcome = fencing.Succeeded
	default:
		res.Reason = fmt.Sprintf("%s: exit code %d%s", prefix, res.Code, said)
	}
	return res
}

// process is one run of an agent, with its output.
type process struct {
	*program.Cmd
	stdout, stderr *program.Buffer
}

// prepare sets no KillWait: a run is over only when the agent has exited, and the rest of its group has been killed.
func (r Runner) prepare(ctx context.Context, path, input string) *process {
	p := &process{program.Command(ctx, path), &program.Buffer{Head: r.MaxOutput}, &program.Buffer{Head: r.MaxOutput}}
	p.Dir, p.Env = "/", r.Env
	if p.Env == nil {
		p.Env = []string{} // nil would hand our own environment on
	}
	p.Stdin, p.Stdout, p.Stderr = strings.NewReader(input), p.stdout, p.stderr
	p.Grace, p.Sweep, p.WaitDelay = r.KillGrace, true, r.PipeGrace
	if r.Held != nil {
		p.ExtraFiles = []*os.File{r.Held}
	}
	return p
}

// signal is the signal that ended the agent, or 0.
func (p *process) signal() syscall.Signal {
	if p.ProcessState == nil { // cancelled before the start
		return 0
	}
	if status, ok := p.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return status.Signal()
	}
	return 0
}
