package filesystem

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/limited"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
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
	grace time.Duration // the longest of each wait in endServers

	traces *traces
	hidden hiddenWriters
	disks  storageChecks
	writes storageChecks // on XFS, where a hang is only reported
	tools  recentTools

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
	return &Agent{cfg: cfg, log: log, grace: serverGrace, table: newMountNotifier(), traces: &traces{dir: cfg.RunDir, log: log, known: map[string]trace{}}, locks: map[string]chan struct{}{}, starts: map[string]int{}}
}

// Metadata describes the agent.
func (a *Agent) Metadata(context.Context, agents.Spec) (*agents.Metadata, error) {
	return metadata(), nil
}

// operation is one action on one file system.
type operation func(context.Context, agents.Request, config) agents.Result

// Run carries one operation out.
func (a *Agent) Run(ctx context.Context, req agents.Request) agents.Result {
	return limited.Run(ctx, req, a.run)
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
	if r, refused := outcome.Refusal(ctx, req, "a file system", ok); refused {
		return r
	}
	cfg, problems := a.read(req.Params)
	if problems == nil && (req.Action == agents.Start || req.Action == agents.ValidateAll) {
		problems = cfg.flaws()
	}
	if problems != nil {
		return agents.Refuse(req, problems)
	}
	// An abandoned operation keeps the lock of its directory, so the next one does not
	// rely on a state that may still change.
	what := fmt.Sprintf("%s of %s", req.Action, cfg.directory)
	return limited.Detached(ctx, what, cleanup, func() agents.Result { return op(ctx, req, cfg) })
}

// cleanup is how long an operation may take to end after its deadline, before
// it is left behind in the kernel.
const cleanup = time.Second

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
		return nil, fmt.Errorf("the operation was cancelled before it began")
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
	a.table.markChanged()
}

func (a *Agent) startsOf(dir string) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.starts[dir]
}
