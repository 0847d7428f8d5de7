package systemd

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/limited"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// Config says where systemd is and how the cluster appears to it.
type Config struct {
	// Endpoints are the ways to reach the manager; the first that answers is used.
	Endpoints []Endpoint

	// OwnUnit is the unit that our daemon runs in. Managed units are ordered
	// before it, so that at shutdown the daemon stops them and not systemd.
	OwnUnit string

	// DropInDir is where runtime drop-ins live, normally /run/systemd/system.
	DropInDir string

	// Words returns the last output of a unit's processes in one run, for the reason of a failed start. It is nil if no
	// output is available.
	Words func(ctx context.Context, invocation string) string

	// Logger may be nil.
	Logger hclog.Logger
}

// Endpoint is one way to reach the manager.
type Endpoint struct {
	Address string // a D-Bus address, such as "unix:path=/run/systemd/private"
	Bus     bool   // a message bus is in between, as opposed to systemd itself
}

// DefaultConfig is right for a host with systemd: the system bus, which passes
// on only the signals that we asked for, and systemd's own socket for a host
// whose bus is down or not installed.
func DefaultConfig() Config {
	return Config{
		Endpoints: []Endpoint{
			{Address: "unix:path=/run/dbus/system_bus_socket", Bus: true},
			{Address: "unix:path=/run/systemd/private"},
		},
		OwnUnit:   "holdfast.service",
		DropInDir: "/run/systemd/system",
		Words:     journalWords,
	}
}

// Agent runs units. It holds one connection, which all resources share and
// which is made when it is first needed.
type Agent struct {
	cfg   Config
	log   hclog.Logger
	grace time.Duration // see leftoverGrace

	dial chan struct{} // held while dialling; one at a time
	mu   sync.Mutex
	link *link // nil when there is none
	subs map[*subscription]struct{}
	shut bool

	reloadEnds atomic.Int64 // when the latest daemon-reload ended, or will have ended; in Unix nanoseconds

	apart     Apart                 // under mu
	triggered map[string]triggering // under mu; by the unit that has failed
}

var (
	_ agents.Agent   = (*Agent)(nil)
	_ agents.Watcher = (*Agent)(nil)
	_ agents.Checker = (*Agent)(nil)
	_ agents.Owner   = (*Agent)(nil)
)

// New makes an agent. It does not connect.
func New(cfg Config) *Agent {
	log := cfg.Logger
	if log == nil {
		log = hclog.NewNullLogger()
	}
	return &Agent{cfg: cfg, log: log, grace: leftoverGrace, dial: make(chan struct{}, 1), subs: map[*subscription]struct{}{}, triggered: map[string]triggering{}}
}

// Close ends the connection. Operations that still run fail.
func (a *Agent) Close() error {
	a.mu.Lock()
	l := a.link
	a.link, a.shut = nil, true
	a.mu.Unlock()
	if l != nil {
		l.close()
	}
	return nil
}

// Owns is the unit.
func (a *Agent) Owns(spec agents.Spec, params map[string]string) []agents.Possession {
	name, problems := unitOf(spec, params)
	if problems != nil {
		return nil
	}
	p := agents.Possession{Thing: "systemd unit " + name}
	if spec.Class == agents.BuiltIn {
		p.Parameter = "unit"
	}
	return []agents.Possession{p}
}

// Run carries one operation out. systemd answers nothing during a daemon-reload, so a monitor that times out then is
// repeated, for at most as long as systemd allows its generators. A unit that is stuck has failed regardless of reloads.
func (a *Agent) Run(ctx context.Context, req agents.Request) agents.Result {
	for began := time.Now(); ; {
		r := limited.Run(ctx, req, a.run)
		duringReload := req.Action == agents.Monitor && r.Status == agents.TimedOut && r.Started.UnixNano() <= a.reloadEnds.Load()
		if !duringReload || r.Started.Sub(began) > defaultUnitTimeout || a.stuck(ctx, req) {
			return r
		}
	}
}

// stuck reports whether systemd answers that the unit is still starting or stopping.
func (a *Agent) stuck(ctx context.Context, req agents.Request) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	name, _ := unitOf(req.Agent, req.Params)
	_, now, err := a.find(ctx, name)
	return err == nil && snapshot{Active: now.Active}.moving()
}

// Check reports a unit's name that can never be right.
func (a *Agent) Check(spec agents.Spec, params map[string]string) []agents.Problem {
	name, problems := unitOf(spec, params)
	if problems != nil {
		return problems
	}
	return a.vitalProblem(spec, name)
}

func (a *Agent) run(ctx context.Context, req agents.Request) agents.Result {
	name, problems := unitOf(req.Agent, req.Params)
	if problems != nil {
		return agents.Refuse(req, problems)
	}
	op, ok := map[agents.Action]func(context.Context, string) agents.Result{
		agents.Start:       a.start,
		agents.Stop:        a.stop,
		agents.Monitor:     a.monitor,
		agents.Reload:      a.reload,
		agents.ValidateAll: func(ctx context.Context, name string) agents.Result { return a.validate(ctx, name, req.Routine) },
	}[req.Action]
	if r, refused := outcome.Refusal(ctx, req, "a systemd unit", ok); refused {
		return r
	}
	if probe := req.Action == agents.Monitor && req.Interval == 0; probe || req.Action == agents.ValidateAll {
		defer a.keepLoaded(ctx, name)()
	}
	return op(ctx, name)
}

// lost is the result when systemd could not be asked to an answer.
func lost(ctx context.Context, what string, err error) agents.Result {
	r := agents.Result{Status: agents.Failed, Code: agents.ErrGeneric, Reason: fmt.Sprintf("%s: %v", what, err)}
	if ctx.Err() != nil {
		r.Status = agents.Cancelled
	}
	if _, ok := errors.AsType[*missingUnit](err); ok {
		r.Status, r.Code = agents.NotInstalled, agents.ErrInstalled
	}
	return r
}
