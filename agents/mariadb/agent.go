package mariadb

import (
	"cmp"
	"context"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// Config is what the agent needs beside a request.
type Config struct {
	// RunDir tells the servers of this daemon from those of others, and must not outlive a reboot.
	RunDir string
	// Cluster may be nil where no daemon runs: then only parameters can be judged.
	Cluster Cluster
	Logger  hclog.Logger
}

// Agent runs MariaDB servers. Make one with [New].
type Agent struct {
	cfg   Config
	holds replicated.Holds[hold]
}

// hold is the agent's memory of one resource. All of it can be rebuilt after a restart.
type hold struct {
	mu   sync.Mutex      // serializes commands to the server
	jobs replicated.Jobs // what goes on in the background
	view view
	hung replicated.Hang

	forgetting sync.Mutex // held while the last primary is forgotten
	retried    time.Time  // when a replica was last told to connect again
	locksSeen  time.Time  // when a replica last looked for locks
	link       replicated.Link
	surveying  sync.Mutex // held while the other servers are asked

	reconnect bool      // the cause of a replica's last error may be gone
	counters  *counters // a primary's GTID state in the last round

	comparing sync.Mutex // held during a comparison in the background; guards the next three fields
	harmful   string     // the position at which errant transactions were found to change data
	drift     mysqlconn.Drift
	sampled   string // the launch and the term to which drift belongs

	attached atomic.Pointer[string] // the password with which this replica follows, as far as this program knows

	log     atomic.Pointer[replicated.ServerLog] // of the last launch
	tending sync.Mutex                           // held while it is brought to the disk

	verdict atomic.Pointer[verdict] // on the last options that were tried

	watching  atomic.Pointer[session]   // the watch's connection
	refusedAt atomic.Pointer[time.Time] // when root's login was refused; nil after one that worked

	latest  atomic.Pointer[settings] // parameters of the last start or reload; a watch outlasts a reload
	pid     atomic.Int64             // of the server that was found last
	killed  atomic.Bool              // the agent has killed the last server
	started atomic.Int64             // how many servers were launched
}

// New makes the agent.
func New(cfg Config) *Agent {
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	return &Agent{cfg: cfg}
}

// Join gives the agent its cluster, before the first operation.
func (a *Agent) Join(c Cluster) { a.cfg.Cluster = c }

// Check reports the parameters that can never be right.
func (a *Agent) Check(_ agents.Spec, params map[string]string) []agents.Problem {
	_, problems := read(params)
	return problems
}

// Owns is the data folder. No node is asked, so the usual one stands for that of the server's configuration.
func (a *Agent) Owns(_ agents.Spec, params map[string]string) []agents.Possession {
	s, problems := read(params)
	return replicated.Owns(cmp.Or(s.data, usual.data), problems)
}

// operation is one request with what belongs to it.
type operation struct {
	agents.Request
	s    settings
	hold *hold
	log  hclog.Logger
}

func (a *Agent) operation(ctx context.Context, req agents.Request, s settings) operation {
	s.name = replicated.BaseName(req.Resource)
	s.family.Mark = replicated.MarkOf(filepath.Join(a.cfg.RunDir, s.name))
	return operation{Request: req, s: a.locate(ctx, s, req.Action), hold: a.holds.Of(s.name), log: a.cfg.Logger.With("resource", req.Resource)}
}

// CatchUp waits until this node's replica could be promoted without a long replay. It is false if the
// replica is still behind when ctx ends. It changes nothing, and may run beside an operation.
func (a *Agent) CatchUp(ctx context.Context, resource string) bool {
	return a.holds.Of(replicated.BaseName(resource)).view.backlog.CatchUp(ctx)
}

// Run carries one operation out.
func (a *Agent) Run(ctx context.Context, req agents.Request) agents.Result {
	s, problems := read(req.Params)
	steps := replicated.Steps[operation]{
		Start: a.start, Stop: a.stop, Monitor: a.monitor, Promote: a.promote, Demote: a.demote, Validate: a.validate, Reload: a.reload,
		NoRoom: func(op operation) string { return replicated.NoRoom(op.s.data) },
	}
	return steps.Run(ctx, req, cmp.Or(s.data, usual.data), problems, func() operation { return a.operation(ctx, req, s) })
}
