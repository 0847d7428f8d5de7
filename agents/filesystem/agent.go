package filesystem

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
)

// Config is what an agent needs to know of its host.
type Config struct {
	// HelperDir is where mount.nfs and the like are, normally /sbin.
	HelperDir string

	// RunDir keeps what was mounted, so that a stop after a restart of the daemon
	// knows it. It must be empty after a boot of the machine. "" keeps it in memory.
	RunDir string

	// Logger may be nil.
	Logger hclog.Logger
}

// DefaultConfig is right for every host.
func DefaultConfig() Config { return Config{HelperDir: "/sbin"} }

// Agent mounts file systems, in the mount namespace of its process.
type Agent struct {
	cfg   Config
	log   hclog.Logger
	table *mountNotifier

	traces *traces

	mu     sync.Mutex
	locks  map[string]chan struct{}
	starts map[string]int // successful starts, by directory
}

var (
	_ agents.Agent   = (*Agent)(nil)
	_ agents.Watcher = (*Agent)(nil)
	_ agents.Checker = (*Agent)(nil)
	_ agents.Owner   = (*Agent)(nil)
	_ agents.Awaiter = (*Agent)(nil)
)

// New makes an agent.
func New(cfg Config) *Agent {
	log := cfg.Logger
	if log == nil {
		log = hclog.NewNullLogger()
	}
	return &Agent{cfg: cfg, log: log, table: newMountNotifier(), traces: &traces{dir: cfg.RunDir, log: log, known: map[string]trace{}}, locks: map[string]chan struct{}{}, starts: map[string]int{}}
}

// Metadata describes the agent.
func (a *Agent) Metadata(context.Context, agents.Spec) (*agents.Metadata, error) {
	return metadata(), nil
}

// operation is one action on one file system.
type operation func(context.Context, agents.Request, config) agents.Result

// Run carries one operation out.
func (a *Agent) Run(ctx context.Context, req agents.Request) agents.Result {
	began := time.Now()
	return a.run(ctx, req).During(began, time.Now())
}

// Check reports the parameters that can never be right.
func (a *Agent) Check(_ agents.Spec, params map[string]string) []agents.Problem { return Check(params) }

// Owns is the directory, and the device where only one node may have it.
func (a *Agent) Owns(_ agents.Spec, params map[string]string) []agents.Possession {
	c, problems := parse(params)
	if problems != nil {
		return nil
	}
	owned := []agents.Possession{{Parameter: "directory", Thing: "directory " + c.directory}}
	if c.exclusive() {
		owned = append(owned, agents.Possession{Parameter: "device", Thing: "device " + devicePath(c.device)})
	}
	return owned
}

// read is parse, with what this node has for the type.
func (a *Agent) read(params map[string]string) (config, []agents.Problem) {
	c, problems := parse(params)
	c.helper = a.cfg.helperFor(c.fstype)
	return c, problems
}

func (a *Agent) run(ctx context.Context, req agents.Request) agents.Result {
	op, ok := map[agents.Action]operation{
		agents.Start:       a.start,
		agents.Stop:        a.stop,
		agents.Monitor:     a.monitor,
		agents.ValidateAll: a.validate,
	}[req.Action]
	if !ok {
		return agents.Result{
			Status: agents.NotSupported, Code: agents.ErrUnsupported,
			Reason: fmt.Sprintf("a file system has no action %q", req.Action),
		}
	}
	if req.Timeout <= 0 {
		return bad(agents.ErrArgs, "%s of %s: the timeout must be positive, it is %s", req.Action, req.Resource, req.Timeout)
	}
	cfg, problems := a.read(req.Params)
	if problems == nil && (req.Action == agents.Start || req.Action == agents.ValidateAll) {
		problems = cfg.flaws()
	}
	if problems != nil {
		return agents.Refuse(req, problems)
	}
	return a.bounded(ctx, req, cfg, op)
}

// cleanup is how long an operation may take to end after its deadline, before
// it is left behind in the kernel.
const cleanup = time.Second

// bounded runs an operation beside us, so that we return in time also when a
// system call of it hangs. It then still holds the lock of its directory,
// which keeps the next operation from believing what may still change.
func (a *Agent) bounded(ctx context.Context, req agents.Request, cfg config, op operation) agents.Result {
	opCtx, cancel := context.WithTimeout(ctx, req.Timeout)
	defer cancel()
	done := make(chan agents.Result, 1)
	go func() { done <- op(opCtx, req, cfg) }()
	why := "a system call hangs in the kernel and was left behind"
	select {
	case r := <-done:
		if opCtx.Err() == nil || r.Code == agents.OK {
			return r
		}
		why = r.Reason
	case <-opCtx.Done():
		select {
		case r := <-done:
			why = r.Reason
		case <-time.After(cleanup):
		}
	}
	r := agents.Result{
		Status: agents.TimedOut, Code: agents.ErrGeneric,
		Reason: fmt.Sprintf("%s of %s did not finish: %s", req.Action, cfg.directory, why),
	}
	if ctx.Err() != nil {
		r.Status = agents.Cancelled
	}
	return r
}

// lock takes the lock of a name, for as long as the work really lasts.
func (a *Agent) lock(ctx context.Context, name string) (unlock func(), err error) {
	a.mu.Lock()
	l := a.locks[name]
	if l == nil {
		l = make(chan struct{}, 1)
		a.locks[name] = l
	}
	a.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("given up before it began")
	}
	select {
	case l <- struct{}{}:
		return func() { <-l }, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("an earlier operation on %s still hangs", name)
	}
}

// started counts a successful start and tells the watches. One that slept
// through a start and the failure right after it sees by the count that the
// trouble is a new one.
func (a *Agent) started(dir string) {
	a.mu.Lock()
	a.starts[dir]++
	a.mu.Unlock()
	a.table.strike()
}

func (a *Agent) startsOf(dir string) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.starts[dir]
}

// good is success.
func good() agents.Result { return agents.Result{Status: agents.Done, Code: agents.OK} }

// bad is an answer that says no.
func bad(code agents.Code, format string, args ...any) agents.Result {
	return agents.Result{Status: agents.Done, Code: code, Reason: fmt.Sprintf(format, args...)}
}
