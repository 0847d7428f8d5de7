package balance

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cloudflare/ipvs"
	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/lvs"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/nft"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
	"github.com/holdfast-ha/holdfast/agents/internal/limited"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// kernel is nftables or IPVS.
type kernel interface {
	Available() error
	Inspect(name string, want table.Table) (table.Condition, error)
	Apply(name string, want table.Table) error
	Remove(name string, last table.Table) error
	Count(t table.Table, other []Listen) (table.Census, error)
	Cut(t table.Table, cuts []table.Cut) error
}

// Config is what the agent needs of its daemon.
type Config struct {
	RunDir string       // the daemon's run directory; the agent keeps its files in "balance" below it
	Logger hclog.Logger // may be nil
}

// Agent runs virtual servers in the network namespace of its process.
type Agent struct {
	dir    string
	log    hclog.Logger
	nft    *nft.Kernel
	lvs    kernel
	joined atomic.Pointer[Cluster]

	secrets check.Secrets                           // see UseSecrets
	unasked atomic.Pointer[map[netip.AddrPort]bool] // see Heed

	life context.Context // ends with Close
	end  context.CancelFunc
	busy sync.WaitGroup

	mu        sync.Mutex
	resources map[string]*resource
	checks    map[string]int  // the number of checks of each virtual server that runs
	handOvers []chan struct{} // each is closed when what follows a stop has ended
	lookouts  []*lookout      // lookForAnswers runs while there is one
	listening bool            // to the events of nftables
}

var (
	_ agents.Agent   = (*Agent)(nil)
	_ agents.Watcher = (*Agent)(nil)
	_ agents.Awaiter = (*Agent)(nil)
	_ agents.Checker = (*Agent)(nil)
	_ agents.Owner   = (*Agent)(nil)
)

// New makes an agent. It touches nothing until it is asked about a resource.
func New(cfg Config) *Agent {
	a := &Agent{
		dir: filepath.Join(cfg.RunDir, "balance"), log: cfg.Logger, nft: &nft.Kernel{}, lvs: lvs.Kernel{Dial: ipvs.New},
		resources: map[string]*resource{}, checks: map[string]int{},
	}
	if a.log == nil {
		a.log = hclog.NewNullLogger()
	}
	a.life, a.end = context.WithCancel(context.Background())
	return a
}

// Close ends checks and repairs. The kernel goes on balancing with the tables that it has.
func (a *Agent) Close() error {
	a.mu.Lock()
	a.end()
	a.mu.Unlock()
	a.busy.Wait()
	for _, r := range a.named("") {
		r.lock <- struct{}{}
		r.dismiss()
		r.release()
	}
	return nil
}

// background runs work, which must end with a.life, unless the agent is closed.
func (a *Agent) background(work func()) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.life.Err() != nil {
		return false
	}
	a.busy.Go(work)
	return true
}

// handOver runs what follows a stop in the background. The result ends that early.
func (a *Agent) handOver(follow func(context.Context)) context.CancelFunc {
	ctx, end := context.WithCancel(a.life)
	done := make(chan struct{})
	a.mu.Lock()
	a.handOvers = append(a.handOvers, done)
	a.mu.Unlock()
	work := func() {
		follow(ctx)
		end()
		close(done)
		a.mu.Lock()
		defer a.mu.Unlock()
		a.handOvers = slices.DeleteFunc(a.handOvers, func(c chan struct{}) bool { return c == done })
	}
	if !a.background(work) {
		work() // at once, since a.life has ended
	}
	return end
}

// AwaitHandOvers waits, for ten seconds at most, until the clients of stopped virtual servers no longer need this
// process. The table that keeps them from being reset ends with it.
func (a *Agent) AwaitHandOvers() {
	a.mu.Lock()
	pending := slices.Clone(a.handOvers)
	a.mu.Unlock()
	for _, done := range pending {
		a.log.Info("waiting for the next load balancer node to receive the connection state")
		<-done
	}
}

// Check reports the parameters that can never be right.
func (a *Agent) Check(_ agents.Spec, params map[string]string) []agents.Problem {
	_, problems := Parse(params)
	return problems
}

// Owns is each port on the address.
func (a *Agent) Owns(_ agents.Spec, params map[string]string) []agents.Possession {
	s, problems := Parse(params)
	if problems != nil {
		return nil
	}
	var owned []agents.Possession
	for _, l := range s.Listen {
		for _, port := range l.Ports() {
			owned = append(owned, agents.Possession{Parameter: "listen", Thing: fmt.Sprintf("%s port %d of %s", l.Protocol, port, s.Address)})
		}
	}
	return owned
}

// Run carries one operation out.
func (a *Agent) Run(ctx context.Context, req agents.Request) agents.Result {
	return limited.Run(ctx, req, a.run)
}

func (a *Agent) run(ctx context.Context, req agents.Request) agents.Result {
	op, ok := map[agents.Action]func(*resource, Service) agents.Result{
		agents.Start: (*resource).start, agents.Stop: (*resource).stop, agents.Monitor: (*resource).monitor,
		agents.Reload: (*resource).reload, reloadAgent: (*resource).reload, agents.ValidateAll: (*resource).validate,
	}[req.Action]
	if r, refused := outcome.Refusal(ctx, req, "a virtual server", ok); refused {
		return r
	}
	if req.Resource == "" {
		return outcome.Unnamed()
	}
	r := a.resource(req.Resource)
	s, problems := Parse(req.Params)
	if problems != nil {
		op = func(r *resource, _ Service) agents.Result { return r.refuse(req, problems) }
	} else if req.Action == agents.Reload || req.Action == reloadAgent {
		r.awaitNewClone(ctx, s, req.Timeout*3/4)
	}
	return limited.Detached(ctx, fmt.Sprintf("%s of %s", req.Action, req.Resource), 500*time.Millisecond, func() agents.Result {
		if req.Action != agents.ValidateAll {
			if r.acquire(ctx) != nil {
				return outcome.Cancelled("an earlier operation is still running")
			}
			defer r.release()
		}
		result := op(r, s)
		if req.Action == agents.Start && result.Code == agents.OK && r.unseal != nil {
			r.unseal()
		}
		if req.Action == agents.Monitor && req.Interval == 0 && result.Code == agents.NotRunning && problems == nil {
			return r.probed(s, result)
		}
		return result
	})
}

// Damage describes, by resource, foreign changes to the tables that may not be repaired now. It does not block.
func (a *Agent) Damage() map[string]string { return a.unrepaired(table.Absent, table.Altered) }

// Removed is the part of [Agent.Damage] that is about tables which are gone.
func (a *Agent) Removed() map[string]string { return a.unrepaired(table.Absent) }

func (a *Agent) unrepaired(conditions ...table.Condition) map[string]string {
	a.mu.Lock()
	defer a.mu.Unlock()
	damage := map[string]string{}
	for name, r := range a.resources {
		if h := r.unrepaired.Load(); h != nil && slices.Contains(conditions, h.condition) {
			damage[name] = h.text
		}
	}
	return damage
}

// Status describes a virtual server that runs on this node.
func (a *Agent) Status(ctx context.Context, resource string) (Status, error) {
	for _, r := range a.named(resource) {
		if err := r.acquire(ctx); err != nil {
			return Status{}, err
		}
		d := r.director
		if d == nil || r.name != resource {
			r.release()
			continue
		}
		_ = d.update(false) // so that a drain that was just set shows; the monitor reports errors
		st, t := d.describe(), d.applied
		r.release()
		census, err := a.kernel(t.Method).Count(t, a.formerPorts(t)) // a large table takes a while, and must not delay changes
		st.count(t, census.Open)
		st.countByServer(census.Other)
		st.markAnswered(t, census.Answered)
		st.Displaced = census.Displaced
		return st, err
	}
	return Status{}, fmt.Errorf("the node's daemon is not managing %s at the moment; the daemon may have just restarted", resource)
}

func (st *Status) count(t table.Table, connections map[netip.AddrPort]int) {
	for _, actual := range slices.SortedFunc(maps.Keys(connections), netip.AddrPort.Compare) {
		n, known := connections[actual], false
		for i, server := range st.Servers {
			if t.Serves(server.addrPort(), actual) {
				st.Servers[i].Connections += n
				known = true
			}
		}
		if st.Sorry != nil && t.Serves(st.Sorry.addrPort(), actual) {
			st.Sorry.Connections += n
		} else if !known && n > 0 {
			st.Removed = append(st.Removed, Remnant{actual.String(), n})
		}
	}
}

func (st *Status) markAnswered(t table.Table, answered map[netip.AddrPort]bool) {
	for actual := range answered {
		for i, server := range st.Servers {
			st.Servers[i].Answered = server.Answered || t.Serves(server.addrPort(), actual)
		}
	}
}

func (a *Agent) kernel(m Method) kernel {
	if m == table.NAT {
		return a.nft
	}
	return a.lvs
}

// resource returns the same value for a name every time, so that its lock means something.
func (a *Agent) resource(name string) *resource {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.resources[name] == nil {
		a.resources[name] = &resource{agent: a, name: name, lock: make(chan struct{}, 1), wake: make(chan struct{}, 1)}
	}
	return a.resources[name]
}

// named returns the resource of that name if there is one, or all for "".
func (a *Agent) named(name string) []*resource {
	a.mu.Lock()
	defer a.mu.Unlock()
	var found []*resource
	for _, r := range a.resources {
		if name == "" || r.name == name {
			found = append(found, r)
		}
	}
	return found
}

// poke has the director of a resource, or all for "", compare the kernel with its table.
func (a *Agent) poke(name string) {
	for _, r := range a.named(name) {
		r.suspect.Store(true)
		notify.Send(r.wake)
	}
}
