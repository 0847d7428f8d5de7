package vip

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/limited"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/rivals"
	"github.com/holdfast-ha/holdfast/internal/tcpreset"
)

// What the metadata advises.
const (
	timeout  = 20 * time.Second
	interval = 10 * time.Second
)

// Agent holds addresses, in the network namespace of its process unless a resource names another.
type Agent struct {
	log     hclog.Logger
	feed    *feed // of links and addresses
	routes  *feed // of routes and rules too, for the addresses that have some
	speaker speaker
	tables  tables
	listing listing
	clients clients
	others  func() []netip.Addr // where the other nodes are reached; nil: not known

	isBackup func(resource string) bool // see StandsBy; nil: never

	home       *os.File // the namespace that it works in; nil: that of the process
	namespaces namespaces
	macvlans   sync.Mutex // held while one is made or deleted: those of an interface share its settings

	life context.Context // ends with Close; bounds the announcements
	end  context.CancelFunc
	busy sync.WaitGroup // announcements under way

	mu     sync.Mutex
	claims map[netip.Addr]*claim
}

var (
	_ agents.Agent   = (*Agent)(nil)
	_ agents.Watcher = (*Agent)(nil)
	_ agents.Checker = (*Agent)(nil)
	_ agents.Owner   = (*Agent)(nil)
	_ agents.Awaiter = (*Agent)(nil)
)

// New makes an agent. The logger may be nil.
func New(log hclog.Logger) *Agent {
	if log == nil {
		log = hclog.NewNullLogger()
	}
	life, end := context.WithCancel(context.Background())
	routes := newFeed(log, unix.RTNLGRP_IPV4_ROUTE, unix.RTNLGRP_IPV6_ROUTE, unix.RTNLGRP_IPV4_RULE, unix.RTNLGRP_IPV6_RULE)
	return &Agent{log: log, feed: newFeed(log), routes: routes, life: life, end: end, claims: map[netip.Addr]*claim{}, clients: clients{reports: map[string]tcpreset.Report{}, changed: make(chan struct{}, 1)}}
}

// Close ends the announcements that are still under way. Addresses stay.
func (a *Agent) Close() error {
	a.end()
	for _, n := range a.namespaces.useOpen(everyNamespace) {
		n.agent.end()
		a.namespaces.release(n)
	}
	a.busy.Wait()
	a.speaker.close()
	a.tables.Close()
	return nil
}

// Owns names the address, its virtual MAC, and its routes and rules.
func (a *Agent) Owns(_ agents.Spec, params map[string]string) []agents.Possession {
	c, problems := parse(params)
	if problems != nil {
		return nil
	}
	thing := "address " + c.ip.String()
	if c.ip.IsLinkLocalUnicast() {
		thing += " on " + c.iface // each network has its own
	}
	owned := []agents.Possession{{Parameter: "ip", Thing: thing}}
	if c.mac != nil {
		owned = append(owned, agents.Possession{Parameter: "mac", Thing: fmt.Sprintf("MAC %s on %s", c.mac, c.iface)})
	}
	for _, r := range c.routing {
		parameter := "routes"
		if _, ok := r.(rule); ok {
			parameter = "rules"
		}
		owned = append(owned, agents.Possession{Parameter: parameter, Thing: r.identity()})
	}
	if c.namespace != "" {
		for i := range owned {
			owned[i].Thing += " in the namespace " + c.namespace
		}
	}
	return owned
}

// Metadata describes the agent.
func (a *Agent) Metadata(context.Context, agents.Spec) (*agents.Metadata, error) {
	return metadata(), nil
}

// Run carries one operation out.
func (a *Agent) Run(ctx context.Context, req agents.Request) agents.Result {
	return limited.Run(ctx, req, a.run)
}

// Check reports the parameters that can never be right.
func (a *Agent) Check(_ agents.Spec, params map[string]string) []agents.Problem { return Check(params) }

// operation is carried out by the agent of the address's namespace.
type operation func(*Agent, context.Context, *claim, config) agents.Result

func (a *Agent) run(ctx context.Context, req agents.Request) agents.Result {
	op, ok := map[agents.Action]operation{
		agents.Start:       (*Agent).start,
		agents.Stop:        (*Agent).stop,
		agents.Monitor:     (*Agent).monitor,
		agents.ValidateAll: (*Agent).validate,
		rivals.Probe:       (*Agent).findRival,
	}[req.Action]
	if r, refused := outcome.Refusal(ctx, req, "an address", ok); refused {
		return r
	}
	cfg, problems := parse(req.Params)
	if problems == nil && (req.Action == agents.Start || req.Action == agents.ValidateAll) {
		problems = cfg.flaws()
	}
	if problems != nil {
		return agents.Refuse(req, problems)
	}
	cfg.resource, cfg.letGo, cfg.released, cfg.returns = req.Resource, req.LetGo, req.Released, req.Returns
	if req.Action == agents.Start {
		cfg.checkDuplicate = cfg.checkDuplicate && req.Meta[rivals.Yield] == ""
		op = func(in *Agent, ctx context.Context, c *claim, cfg config) agents.Result {
			defer a.tickle(cfg.namespace, c)
			return in.start(ctx, c, cfg)
		}
	}
	if req.Action == agents.Monitor && req.Interval == 0 {
		op = func(in *Agent, ctx context.Context, c *claim, cfg config) agents.Result {
			return a.probe(ctx, in, c, cfg)
		}
	}
	// A netlink call can be stuck behind the kernel's one big lock; it is then
	// left behind, with the claim's lock, which holds off whatever comes next.
	what := fmt.Sprintf("%s of %s", req.Action, cfg.ip)
	return limited.Detached(ctx, what, 500*time.Millisecond, func() agents.Result { return a.perform(ctx, req.Action, op, cfg) })
}

// claim is the agent's state for one address. It is never deleted, so there is only ever one lock per address.
func (a *Agent) claim(ip netip.Addr) *claim {
	a.mu.Lock()
	defer a.mu.Unlock()
	c := a.claims[ip]
	if c == nil {
		c = &claim{agent: a, ip: ip, lock: make(chan struct{}, 1)}
		a.claims[ip] = c
	}
	return c
}

func (a *Agent) allClaims() []*claim {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Collect(maps.Values(a.claims))
}
