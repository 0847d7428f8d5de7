package health

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/rollview"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobview"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbhealth"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbhealth"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/sitehealth"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// Reporter makes the statuses of one node. The zero value is ready.
type Reporter struct {
	failed  failedHistories
	dangers knownDangers
}

// Status builds the status from one state, one view of the membership and one decision.
func (r *Reporter) Status(node backend.Backend, now time.Time) *apitypes.Status {
	b := &report.Builder{State: node.State(), Cluster: node.Cluster(), Now: now}
	b.Failed, b.Config, b.Dangers = r.failed.of(b.State), b.State.Effective(now), r.dangers.of(&b.State.Config)
	if b.Decision, b.Undecided = node.Decision(now); b.Undecided != nil {
		b.Decision = &decide.Decision{Plan: &policy.Plan{}}
	}
	c, plan := &b.State.Config, b.Decision.Plan
	unneeded := static.FencingUnneeded(b.State.InForce())
	b.Out = &apitypes.Status{
		Index: b.State.Index, Time: now.UTC(), Node: node.Self(), Version: node.Version(), Cluster: b.Cluster,
		Config: apitypes.ConfigInfo{Version: c.Version, Author: c.Author, Comment: secretive.Remark(c.Comment), At: lookup.Time(c.At)},
		Options: apitypes.Switches{
			Fencing: decide.FencingEnabled(b.Config) || unneeded, FencingUnneeded: unneeded,
			Maintenance: policy.IsTrue(state.Option(b.Config, "maintenance-mode")),
			StopAll:     policy.IsTrue(state.Option(b.Config, "stop-all-resources")),
			NoMajority:  strings.EqualFold(state.Option(b.Config, "no-quorum-policy"), "ignore"),
		},
		Shape: Shape(b.Config), Problems: slices.Concat(plan.Problems, policy.OrderLoops(c.Policy)),
		Placement: plan.Current, Spared: b.Decision.Spared,
	}
	b.AwaitsTicket, b.Out.Blocked = lookup.AwaitingTickets(b.State, b.Decision)
	if outlooks := backend.ServicesOf(node).Outlooks; outlooks != nil {
		b.Outlook = outlooks.Current()
	}
	describe(b)
	describeStore(b, node)
	dbhealth.Describe(b, node)
	b.Out.Tickets = sitehealth.Tickets(b.State, b.Decision)
	sitehealth.Describe(b, node)
	b.Out.Jobs = jobview.List(b.State, now)
	if b.State.ServiceRoll.Open() {
		b.Out.Roll = rollview.OfServices(b.State, now)
	} else if b.State.Roll.Open() {
		b.Out.Roll = rollview.Of(b.State, now, false)
	}
	b.Run(checks...)
	publish(b.Found, b.Out)
	return b.Out
}

// describe fills in the facts. Each step may read what the earlier ones have written.
func describe(b *report.Builder) {
	placeLeftRunning(b)
	placeWithoutQuorum(b)
	placeStandalone(b)
	listRemoved(b)
	listOperations(b)
	listNodes(b)
	addDownSince(b)
	listStranded(b)
	listFailures(b)
	listResources(b)
	listFencing(b)
	listSettings(b)
	lbhealth.Describe(b)
}

// listResources builds the tree of what is configured, and adds what still runs although it is configured no more.
func listResources(b *report.Builder) {
	b.Placed = map[string][]policy.Placement{}
	for _, p := range b.Out.Placement {
		name := state.BaseName(p.Resource)
		b.Placed[name] = append(b.Placed[name], p)
	}
	configured := map[string]bool{}
	for i := range b.Config.Resources {
		r := resource(b, &b.Config.Resources[i], configured)
		b.Out.Resources = append(b.Out.Resources, r)
	}
	agents := map[string]string{}
	for _, p := range b.Out.Placement {
		name := state.BaseName(p.Resource)
		if !p.Orphaned || configured[name] || configured[p.Resource] || !lookup.Active(p) {
			continue
		}
		configured[p.Resource] = true
		if len(agents) == 0 {
			agents = render.HistoryAgents(b.State.Status(b.Cluster.Leader, b.Cluster.Quorum))
		}
		b.Out.Resources = append(b.Out.Resources, apitypes.Resource{
			ID: p.Resource, Kind: policy.Primitive, Agent: agents[p.Resource], Role: p.Role, Orphaned: true, Instances: []policy.Placement{p},
		})
	}
}

func resource(b *report.Builder, c *policy.Resource, configured map[string]bool) apitypes.Resource {
	configured[c.ID] = true
	r := apitypes.Resource{ID: c.ID, Kind: c.Kind, Description: c.Description, Role: policy.RoleStopped}
	if c.Kind == policy.Primitive {
		whole := static.Expanded(c, b.Config)
		r.Agent = render.Agent(whole.Class, whole.Provider, whole.Type)
		r.Address = lookup.Address(whole.Params, lookup.AddressParam(whole.Type))
		if trait.Balancer.Of(whole) {
			r.Address = lookup.Address(whole.Params, "address")
		}
		r.StandsBy, r.AwaitsTicket = b.Decision.StandsBy(c.ID), b.AwaitsTicket[c.ID]
		for _, p := range b.Placed[c.ID] {
			addInstance(&r, p)
		}
	}
	for i := range c.Children {
		child := resource(b, &c.Children[i], configured)
		r.Role = higher(r.Role, child.Role)
		r.Failed = r.Failed || child.Failed
		r.Unmanaged = r.Unmanaged || child.Unmanaged
		r.Disabled = r.Disabled || child.Disabled
		r.Children = append(r.Children, child)
	}
	for _, x := range b.Out.Blocked {
		if state.BaseName(x.Resource) == c.ID {
			for _, why := range x.Reasons {
				r.Blocked = append(r.Blocked, why.Text)
			}
		}
	}
	r.Blocked = slices.Compact(r.Blocked)
	for _, op := range b.Out.Pending {
		if state.BaseName(op.Resource) == c.ID && op.Task != policy.TaskMonitor {
			r.Pending = op.Task + " on " + op.Node
		}
	}
	return r
}

// Shape is the configuration without parameters, which may be secret, and
// without what a display does not show.
func Shape(c *policy.Config) *policy.Config {
	return &policy.Config{
		Options: c.Options, ResourceDefaults: c.ResourceDefaults,
		Resources: bare(c.Resources), Templates: bare(c.Templates),
	}
}

func bare(list []policy.Resource) []policy.Resource {
	out := slices.Clone(list)
	for i := range out {
		out[i] = state.Unmarked(out[i]) // nobody has stopped by hand what is being removed
		out[i].Params, out[i].Utilization, out[i].Operations = nil, nil, policy.Operations{}
		out[i].Children = bare(out[i].Children)
	}
	return out
}

// listRemoved lists what was removed, and marks it where it is active.
func listRemoved(b *report.Builder) {
	gone := map[string]bool{}
	for _, r := range b.State.Removed {
		for _, name := range r.Gone {
			gone[name] = true
			if nodes := r.On[name]; len(nodes) > 0 {
				b.Out.Removing = append(b.Out.Removing, apitypes.Removing{Resource: name, Nodes: nodes, Waits: r.Waits})
			}
		}
	}
	if len(gone) == 0 {
		return
	}
	b.Out.Placement = slices.Clone(b.Out.Placement)
	for i := range b.Out.Placement {
		if p := &b.Out.Placement[i]; gone[state.BaseName(p.Resource)] {
			p.Orphaned, p.Disabled = true, false
		}
	}
}

// WaitsFor says which removed resources must stop before a configured one starts, or is "".
func WaitsFor(st *state.State, name string) string {
	for _, r := range st.Removed {
		for _, top := range r.Waits {
			if !state.Descendants(state.FindResource(st.Config.Policy, top))[name] {
				continue
			}
			var what []string
			for _, gone := range mapkeys.Sorted(r.On) {
				what = append(what, gone+" on "+strings.Join(r.On[gone], ", "))
			}
			return name + " starts when the removed resources have stopped: " + strings.Join(what, "; ")
		}
	}
	return ""
}

func addInstance(r *apitypes.Resource, p policy.Placement) {
	if lookup.Active(p) {
		r.Instances = append(r.Instances, p)
		r.Role = higher(r.Role, p.Role)
	}
	r.Failed = r.Failed || p.Failed
	r.Unmanaged = r.Unmanaged || p.Unmanaged
	r.Disabled = r.Disabled || p.Disabled
	r.Orphaned = r.Orphaned || p.Orphaned
}

func higher(a, b policy.Role) policy.Role {
	order := []policy.Role{policy.RoleStopped, policy.RoleStarted, policy.RoleUnpromoted, policy.RolePromoted}
	if slices.Index(order, b) > slices.Index(order, a) {
		return b
	}
	return a
}
