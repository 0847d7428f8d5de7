package lbservice

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// Service connects the virtual server agent to the cluster and reports its faults.
type Service struct {
	local.Node
	Balance       *balance.Agent
	Firewall      *Firewall
	ProposeOnce   local.ProposeFunc
	Peer          local.PeerFunc
	PublishFaults func(context.Context)
}

// Join hands the cluster to the agent of virtual servers once this daemon is a member.
// Before that the log is being replayed, and old verdicts must not change where packets go.
func (s *Service) Join(ctx context.Context) {
	if s.Machine.Await(ctx, s.JoinedIn) == nil {
		s.Balance.Join(balancedCluster{s})
	}
}

// Directed asks the director of a virtual server, which may be this node, for its servers.
func (s *Service) Directed(ctx context.Context, node, resource string, index uint64) (*balance.Status, error) {
	if node == s.Name {
		if err := s.Machine.Await(ctx, func(st *state.State) bool { return st.Index >= index && s.JoinedIn(st) }); err != nil {
			return nil, err
		}
		status, err := s.Balance.Status(ctx, resource)
		return &status, err
	}
	return local.Ask(s.Peer, node, func(c *api.Client) (*balance.Status, error) { return c.Directed(ctx, resource, index) })
}

// Unmended tells of the damaged tables here that no monitor reports and nothing repairs, as in maintenance.
func (s *Service) Unmended() (lines []string) {
	damage := s.Balance.Damage()
	for _, name := range slices.Sorted(maps.Keys(damage)) {
		lines = append(lines, unmendedText(name, damage[name]))
	}
	return lines
}

func unmendedText(resource, damage string) string {
	return damage + ", so " + resource + " will not distribute connections as configured until its maintenance ends"
}

// Faults are this node's objections to its firewall, the virtual servers that are down here, and their silent servers.
func (s *Service) Faults() (out fault.List) {
	silent, removed := s.Balance.Silent(), s.Balance.Removed()
	for _, o := range s.Firewall.watch.list(false) {
		out = append(out, fault.Objection{Text: o.Text, Resources: o.Resources, Stops: o.Stops, Ends: o.Ends}.Faults()...)
		for name, endpoints := range o.Unreached {
			silent[name] = slices.Concat(silent[name], endpoints)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(removed)) {
		out = append(out, fault.Fault{Code: fault.DropsClients, Resource: name, Text: unmendedText(name, removed[name])})
	}
	for _, name := range s.Balance.Unanswered() {
		out = append(out, fault.Fault{Code: fault.DropsClients, Resource: name, Text: "no backend server of " + name + " is responding to clients"})
	}
	for _, name := range slices.Sorted(maps.Keys(silent)) {
		for _, endpoint := range slices.Compact(slices.Sorted(slices.Values(silent[name]))) {
			out = append(out, fault.Fault{Code: fault.SilentServer, Resource: name, Object: endpoint})
		}
	}
	return out
}

// Publish brings changes of those faults to the log before the result of a virtual server's monitor. A preferred
// node takes its resources back as soon as its probes are in, and people act on what a monitor tells.
func (s *Service) Publish(ctx context.Context, r state.Result) {
	st := s.Machine.State()
	me, task := st.Nodes[s.Name], r.Record.Operation
	if op := st.Pending[r.Op]; op != nil { // the answer to an order, such as a probe, does not name its task
		if task = op.Action.Task; !trait.Balancer.Has(op.Class, op.Type) {
			return // which spares a search among all resources
		}
	}
	if me == nil || task != policy.TaskMonitor || lb.Params(lb.View{State: st}.Find(state.BaseName(r.Resource))) == nil {
		return
	}
	if s.Firewall.Check(); !slices.Equal(me.Faults().Of(append(slices.Clip(fault.Objections), fault.SilentServer)...), s.Faults()) {
		s.PublishFaults(ctx)
	}
}

// balancedCluster is the cluster as the agent of virtual servers sees it.
type balancedCluster struct{ *Service }

func (c balancedCluster) balancers() lb.View {
	return lb.View{State: c.Machine.State(), Now: time.Now()}
}

// Instances implements balance.Cluster.
func (c balancedCluster) Instances(clone string) []balance.Server {
	v := c.balancers()
	v.Addresses = c.MemberAddresses()
	return v.Instances(clone)
}

// Settings implements balance.Cluster.
func (c balancedCluster) Settings(resource string) map[string]balance.Setting {
	return c.balancers().Settings(resource)
}

// Verdicts implements balance.Cluster.
func (c balancedCluster) Verdicts(resource string) map[string]balance.Verdict {
	return c.balancers().Verdicts(resource)
}

// RunsElsewhere implements balance.Cluster.
func (c balancedCluster) RunsElsewhere(resource string) bool {
	return c.Machine.State().RunsElsewhere(resource, c.Name)
}

// Changed implements balance.Cluster.
func (c balancedCluster) Changed() <-chan struct{} { return c.Machine.Changed() }

// Record implements balance.Cluster.
func (c balancedCluster) Record(ctx context.Context, resource string, all map[string]balance.Verdict) error {
	set := &state.SetVerdicts{Resource: resource, Node: c.Name, Verdicts: map[string]state.Verdict{}}
	for name, v := range all {
		set.Verdicts[name] = state.Verdict(v)
	}
	return c.ProposeOnce(ctx, state.Command{SetVerdicts: set})
}
