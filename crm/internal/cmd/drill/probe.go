package drill

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/policy"
)

const (
	probeInterval = 100 * time.Millisecond
	probeLimit    = 2 * time.Second
)

// probe has a node check an address repeatedly. The requests overlap, so that a lost one does not lengthen the outage.
type probe struct {
	client   *api.Client
	resource string
	address  string
	check    check.Check
	from     string
	cancel   context.CancelFunc
	requests sync.WaitGroup

	mu       sync.Mutex
	answered time.Time
	longest  time.Duration
}

// startProbes probes the addresses that a step interrupts. Each must answer before the step begins.
func (d *drill) startProbes(ctx context.Context, s *step, before *api.Status, plan *api.Plan) (probes []*probe, err error) {
	nodes := lists.Filter(nodesOf(before), func(node string) bool { return s.Action != fence || node != s.Node })
	affected := d.affected(plan, "")
	state.EachResource(d.state.Config.Policy, func(r *policy.Resource) {
		shown, holder := console.FindResource(before.Resources, r.ID), d.home(before.Placement, r.ID)
		if d.noProbe || shown == nil || shown.Address == "" || holder == "" || lookup.AddressParam(r.Type) == "" {
			return
		}
		if slices.Contains(affected, r.ID) || s.Action == fence && holder == s.Node {
			from := avoiding(nodes, d.home(plan.Placement, r.ID), holder)
			probes = append(probes, &probe{client: d.client, resource: r.ID, address: shown.Address, check: checkOf(r, shown.Address), from: from})
		}
	})
	for _, p := range probes {
		if err := p.ask(ctx, avoiding(nodes, d.home(before.Placement, p.resource))); err != nil {
			return nil, fmt.Errorf("even before the step, %w; if that is expected, use --no-probe", err)
		}
	}
	for _, p := range probes {
		p.start(ctx)
	}
	return probes, nil
}

// avoiding picks a node. It excludes the given ones, in their order, as long as another node remains.
func avoiding(nodes []string, avoid ...string) string {
	for _, name := range avoid {
		if len(nodes) > 1 {
			nodes = lists.Filter(nodes, func(node string) bool { return node != name })
		}
	}
	return nodes[0]
}

// checkOf returns the from-peer check of an address, or else a ping.
func checkOf(r *policy.Resource, address string) check.Check {
	if i := slices.IndexFunc(r.Operations.List, precheck.FromPeer); i >= 0 {
		checks, _ := check.Parse(r.Operations.List[i].Check()) // FromPeer has parsed it
		return checks[0]
	}
	ping, _ := check.New(check.Ping, map[string]string{"address": address, "timeout": "1s"}) // the status has only valid addresses
	return ping
}

func (p *probe) ask(ctx context.Context, node string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*probeLimit)
	defer cancel()
	answers, err := p.client.CheckOn(ctx, node, []precheck.Question{precheck.Trial(p.resource, p.check.String(), check.Target{})}, probeLimit)
	switch {
	case err != nil:
		return fmt.Errorf("%s cannot probe %s: %w", node, p.address, err)
	case len(answers) != 1 || len(answers[0].Checks) != 1:
		return fmt.Errorf("%s does not support the check of %s", node, p.resource)
	case !answers[0].Checks[0].OK:
		return fmt.Errorf("%s does not reach %s (%s)", node, p.resource, answers[0].Checks[0])
	}
	return nil
}

func (p *probe) start(ctx context.Context) {
	ctx, p.cancel = context.WithCancel(ctx)
	p.answered = time.Now()
	p.requests.Go(func() {
		for sleep.For(ctx, probeInterval) == nil {
			p.requests.Go(func() {
				if p.ask(ctx, p.from) == nil {
					p.mu.Lock()
					defer p.mu.Unlock()
					p.longest, p.answered = max(p.longest, time.Since(p.answered)), time.Now()
				}
			})
		}
	})
}

// whySilent returns "" once the probe has been answered after a time, and a node without the address reaches it.
// The second condition matters if the probing node has taken over the address.
func (p *probe) whySilent(ctx context.Context, since time.Time, now *api.Status, holder string) string {
	if err := p.ask(ctx, avoiding(nodesOf(now), holder)); err != nil {
		return err.Error()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.answered.Before(since) {
		return p.from + " does not reach " + p.resource
	}
	return ""
}

func (p *probe) stop() outage {
	p.cancel()
	p.requests.Wait()
	silent := time.Since(p.answered)
	return outage{Address: p.address, Probe: string(p.check.Kind), From: p.from, MS: max(p.longest, silent).Milliseconds(), Ongoing: silent > max(p.longest, probeLimit)}
}

// whyChecksFail runs the health checks of the resources that a plan interrupts. Backend servers of a load balancer do not count.
func (d *drill) whyChecksFail(ctx context.Context, plan *api.Plan) string {
	for _, name := range d.affected(plan, "") {
		results, err := d.client.RunChecks(ctx, name)
		if refusal := new(api.Error); err != nil && (!errors.As(err, &refusal) || refusal.Kind != api.NotApplicable) { // it has checks
			return err.Error()
		}
		for _, r := range results {
			if r.Result == api.CheckFailed && r.Server == "" {
				return fmt.Sprintf("%s fails its check from %s (%s: %s)", r.Resource, r.Node, r.Asked, r.Answer)
			}
		}
	}
	return ""
}
