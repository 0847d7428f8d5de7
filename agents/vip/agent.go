package vip

import (
	"context"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/limited"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// What the metadata advises.
const (
	timeout  = 20 * time.Second
	interval = 10 * time.Second
)

// Agent holds addresses. It works in the network namespace of its process.
type Agent struct {
	log     hclog.Logger
	feed    *feed
	speaker speaker
	tables  tables
	others  func() []netip.Addr // where the other nodes are reached; nil: not known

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
	return &Agent{log: log, feed: newFeed(log), life: life, end: end, claims: map[netip.Addr]*claim{}}
}

// Close ends the announcements that are still under way. Addresses stay.
func (a *Agent) Close() error {
	a.end()
	a.busy.Wait()
	a.speaker.close()
	a.tables.Close()
	return nil
}

// Owns is the address.
func (a *Agent) Owns(_ agents.Spec, params map[string]string) []agents.Possession {
	c, problems := parse(params)
	if problems != nil {
		return nil
	}
	thing := "address " + c.ip.String()
	if c.ip.IsLinkLocalUnicast() {
		thing += " on " + c.iface // each network has its own
	}
	return []agents.Possession{{Parameter: "ip", Thing: thing}}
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

func (a *Agent) run(ctx context.Context, req agents.Request) agents.Result {
	op, ok := map[agents.Action]func(context.Context, *claim, config) agents.Result{
		agents.Start:       a.start,
		agents.Stop:        a.stop,
		agents.Monitor:     a.monitor,
		agents.ValidateAll: a.validate,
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
	cfg.letGo, cfg.released = req.LetGo, req.Released
	// A netlink call can be stuck behind the kernel's one big lock; it is then
	// left behind, with the claim's lock, which holds off whatever comes next.
	what := fmt.Sprintf("%s of %s", req.Action, cfg.ip)
	return limited.Detached(ctx, what, 500*time.Millisecond, func() agents.Result { return op(ctx, a.claim(cfg.ip), cfg) })
}

// claim is what this agent has to do with an address; there is one for ever
// per address, so that its lock means something.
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

// Announce tells the neighbours again where the addresses are that this agent
// holds, as after a network has healed. It returns after the first of the
// usual five announcements of each, with the errors of those.
func (a *Agent) Announce(ctx context.Context) error {
	a.mu.Lock()
	claims := make([]*claim, 0, len(a.claims))
	for _, c := range a.claims {
		claims = append(claims, c)
	}
	a.mu.Unlock()
	var failed error
	for _, c := range claims {
		if err := c.acquire(ctx); err != nil {
			return err
		}
		if c.wanted {
			if err := c.announce(); err != nil {
				failed = fmt.Errorf("%w (and perhaps others)", err)
			}
		}
		c.release()
	}
	return failed
}
