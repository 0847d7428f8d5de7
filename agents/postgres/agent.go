package postgres

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/datagate"
)

// Config is what the agent needs beside a request.
type Config struct {
	// RunDir keeps what the servers are told, and must not outlive a reboot.
	RunDir string
	// LogDir has the logs of servers that have no usual place for one; "" is RunDir.
	LogDir string
	// Cluster may be nil where no daemon runs: then only parameters can be judged.
	Cluster Cluster
	Logger  hclog.Logger
}

// Agent runs PostgreSQL servers. Make one with [New].
type Agent struct {
	cfg   Config
	holds replicated.Holds[hold]

	upstream func(resource string) Upstream
}

// hold is the agent's memory of one resource. All of it can be rebuilt after a restart.
type hold struct {
	mu   sync.Mutex      // serializes commands to the server
	jobs replicated.Jobs // what goes on in the background
	view view

	source   sourceCache // at a standby site
	progress lastProgress

	vetting   vetting
	kept      atomic.Pointer[datagate.Kept] // discarded writes that the watch has yet to announce
	streamed  atomic.Uint64                 // the timeline on which this run of the server has followed a live primary
	recorded  atomic.Int64                  // when the record was last written, in Unix nanoseconds
	archiving sync.Mutex                    // held while the agent archives WAL
	histories atomic.Uint64                 // the timeline for which the earlier history files were archived

	password sync.Mutex // held while the password file is written

	latest  atomic.Pointer[settings] // parameters of the last start or reload; a watch outlasts a reload
	marking sync.Mutex               // held while a checkpoint is written
	hung    replicated.Hang
	started atomic.Int64            // how many servers were launched
	logged  atomic.Int64            // the length of the log at the last launch
	system  atomic.Pointer[string]  // the database's identifier, once it is known
	verdict atomic.Pointer[verdict] // on the last errors in the configuration
}

// New makes the agent.
func New(cfg Config) *Agent {
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	return &Agent{cfg: cfg, upstream: func(string) Upstream { return Upstream{} }}
}

// Join gives the agent its cluster, before the first operation.
func (a *Agent) Join(c Cluster) { a.cfg.Cluster = c }

// Check reports the parameters that can never be right.
func (a *Agent) Check(_ agents.Spec, params map[string]string) []agents.Problem {
	_, problems := read(params)
	return problems
}

// Owns is the data folder.
func (a *Agent) Owns(_ agents.Spec, params map[string]string) []agents.Possession {
	s, problems := read(params)
	return replicated.Owns(s.data, problems)
}

// operation is one request with what belongs to it.
type operation struct {
	agents.Request
	s    settings
	hold *hold
	log  hclog.Logger
}

func (a *Agent) operation(req agents.Request, s settings) operation {
	s.name = replicated.BaseName(req.Resource)
	s.passFile = filepath.Join(a.cfg.RunDir, s.name+".pgpass")
	return operation{Request: req, s: s, hold: a.holds.Of(s.name), log: a.cfg.Logger.With("resource", req.Resource)}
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
		NoRoom: a.fullDisk,
	}
	return steps.Run(ctx, req, s.data, problems, func() operation {
		op := a.operation(req, s)
		if req.Action != agents.ValidateAll { // a validation has parameters that are not in force
			op.takeOverPassword()
		}
		return op
	})
}

// ownConfig is the file with which the server is started.
func (a *Agent) ownConfig(s settings) string { return filepath.Join(a.cfg.RunDir, s.name+".conf") }

// orders are what the server is told beyond its own configuration.
type orders struct {
	follow string // connection string of the server that it follows
	waits  string // the replicas for which commits wait, with commas
	slot   string // its physical slot on that server
}

// firstOrder begins the part of the file that depends on the roles.
const firstOrder = "primary_conninfo = "

// preamble is the part of the file that is the same in every role. What stands before the include is
// a default; what comes after it is needed.
func (s *settings) preamble() string {
	var b strings.Builder
	b.WriteString("# Written by Holdfast at each change of roles.\n")
	b.WriteString(keepWAL)
	for _, setting := range s.packageDefaults() {
		fmt.Fprintf(&b, "%s = %s\n", setting[0], literal(setting[1]))
	}
	b.WriteString(s.include())
	if s.port != "" {
		fmt.Fprintf(&b, "port = %s\n", s.port)
	}
	for _, setting := range needed {
		fmt.Fprintf(&b, "%s = %s\n", setting[0], literal(setting[1]))
	}
	b.WriteString("wal_retrieve_retry_interval = 200ms\n")
	if level := s.commitLevel(); level != "" {
		fmt.Fprintf(&b, "synchronous_commit = %s\n", level)
	}
	return b.String()
}

const keepWAL = "wal_keep_size = '1GB'\n"

func (s *settings) include() string { return "include " + literal(s.configFile()) + "\n" }

// text is the file.
func (o orders) text(s settings) string {
	return s.preamble() + firstOrder + literal(o.follow) + "\nsynchronous_standby_names = " + literal(standbyNames(o.waits)) + "\n" + o.slotSettings(s)
}

// ordered reports whether the running server has been told to follow a connection string.
func (a *Agent) ordered(s settings, follow string) bool {
	text, _ := os.ReadFile(a.ownConfig(s))
	return strings.Contains(string(text), firstOrder+literal(follow)+"\n")
}

// literal is a value in postgresql.conf.
func literal(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, "'", "''", "\n", " ", "\r", " ").Replace(text) + "'"
}

// order writes the file, and says whether that changed it.
func (a *Agent) order(s settings, o orders) (bool, error) {
	if err := a.writePassword(s); err != nil {
		return false, err
	}
	return a.writeConfig(s, o.text(s))
}

// writeRunFile replaces a file that only the server's user may read, and says whether that changed it.
func (a *Agent) writeRunFile(s settings, path, text string) (bool, error) {
	if old, err := os.ReadFile(path); err == nil && string(old) == text {
		return false, nil
	}
	who, err := ownerOf(s.user)
	if err != nil {
		return false, err
	}
	if err := os.MkdirAll(a.cfg.RunDir, 0o755); err != nil {
		return false, err
	}
	fresh := path + ".new"
	if err := os.WriteFile(fresh, []byte(text), 0o600); err != nil {
		return false, err
	}
	if err := who.Own(fresh); err != nil {
		return false, err
	}
	return true, os.Rename(fresh, path)
}

// following is the connection string for another node's server. Commits wait for the application name me. A copy must
// use another name, because it also confirms what it has received.
func (s *settings) following(me, address, port string) string {
	text := "host=" + quoted(address) + " port=" + port + " user=" + quoted(s.replUser) + " application_name=" + quoted(me) + " connect_timeout=3 keepalives_idle=5 keepalives_interval=2 keepalives_count=3 tcp_user_timeout=10000"
	text += s.verification()
	if s.replPass != "" {
		text += " passfile=" + quoted(s.passFile)
	}
	return text
}
