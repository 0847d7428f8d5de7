package lbrules

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbhealth"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// effects are those of a change, and those that follow when the clones that it starts have reported.
type effects struct{ now, then []lb.Effects }

func compare(c *guard.Case) (e effects) {
	if !lb.Balances(c.From) && !lb.Balances(c.To) && len(c.From.Removed) == 0 {
		return e
	}
	of := func(p *preview.Preview) []lb.Effects {
		return lb.Compare(lbhealth.Outlook(p.From, p.Before.Plan.Placement, p.Cluster, p.Now), lbhealth.Outlook(p.To, p.After.Plan.Placement, p.Cluster, p.Now), p.Actions)
	}
	if e.now = of(c.Preview); c.Reported != nil {
		e.then = of(c.Reported)
	}
	return e
}

func report(c *guard.Case, all []lb.Effects, texts func(lb.Effects) []string) {
	for _, e := range all {
		for _, text := range texts(e) {
			c.Report(e.Resource, "", "%s", text)
		}
	}
}

// LastServer finds the virtual servers that a change leaves without a server.
var LastServer = guard.Rule{
	Code: "last-server", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Readmit | guard.Move | guard.Apply | guard.Leave, Lists: guard.Unserved, AtCommit: true,
	Meaning: "A virtual server would keep running without a backend server, or without its address.",
	Remedy:  "Add or start another server first.",
	Judge: func(c *guard.Case) {
		report(c, guard.Shared(c, compare).now, func(e lb.Effects) []string { return e.Unserved })
	},
}

// DrainLost tells of drains and weights that a change gets past.
var DrainLost = guard.Rule{
	Code: "drain-lost", Level: finding.Warn, Lists: guard.Undrained,
	Meaning: "A backend server would not get the intended share of connections, because it has no health check, was drained under another name, or has a manually set weight.",
	Remedy:  "See 'crm lb status', and drain the server or set its weight again.",
	Judge: func(c *guard.Case) {
		report(c, guard.Shared(c, compare).now, func(e lb.Effects) []string { return e.Undrained })
	},
}

// BalancingDeferred tells of the changes of virtual servers that wait.
var BalancingDeferred = guard.Rule{
	Code: "balancing-deferred", Level: finding.Note, Lists: guard.Deferred,
	Meaning: "The virtual server is unmanaged or in maintenance. It keeps its current servers and checks.",
	Remedy:  "End the maintenance.",
	Judge: func(c *guard.Case) {
		report(c, guard.Shared(c, compare).now, func(e lb.Effects) []string { return e.Deferred })
	},
}

// ConnectionsReset tells of the connections that a change ends. A director that does not answer adds nothing.
var ConnectionsReset = guard.Rule{
	Code: "connections-reset", Level: finding.Warn, Lists: guard.Resets,
	Meaning: "The change closes connections that go through a virtual server.",
	Remedy:  `Drain the server first with 'crm lb drain --wait'. To keep connections open when the virtual server moves to another node, use return = "route".`,
	Judge: func(c *guard.Case) {
		e := guard.Shared(c, compare)
		report(c, slices.Concat(e.now, e.then), func(e lb.Effects) []string { return e.Resets })
		v := lbhealth.View(c.From, c.Cluster, c.Now)
		unfinishedDrains(c, v)
		for _, one := range slices.Concat(e.now, e.then) {
			name := one.Resource
			if !one.Adopted {
				continue
			}
			counted := c.Answers.Counted(v, name)
			if counted == nil {
				continue
			}
			if t := v.Counted(name, *counted).Takeover; t != nil && t.Reshuffled {
				c.Report(name, "", "%s may reset connections that have been idle since it last moved between nodes, because its servers have changed since then", name)
			}
			if counted.Displaced > 0 {
				c.Report(name, "", "%s would reset %d of its connections, which were opened before its servers or return path changed; see 'crm lb %[1]s'", name, counted.Displaced)
			}
		}
	},
}

// unfinishedDrains tells of the instances that a change stops while they get no new connections, and still have
// old ones. Only the director knows these.
func unfinishedDrains(c *guard.Case, v lb.View) {
	actions := c.Plan.Actions
	for _, r := range v.VirtualServers() {
		service, ok := v.InUse(r)
		if !ok || v.Director(r.ID) == "" {
			continue
		}
		parts := state.Descendants(v.Find(service.Clone))
		others := slices.DeleteFunc(slices.Clone(actions), func(a policy.Action) bool { // any of them may have been its servers
			return a.Task != policy.TaskStop || !strings.Contains(a.Resource, ":") || parts[state.BaseName(a.Resource)]
		})
		stops := func(server balance.ServerStatus) bool {
			return !server.InRotation && slices.ContainsFunc(actions, func(a policy.Action) bool {
				return a.Task == policy.TaskStop && a.Node == server.Name && parts[state.BaseName(a.Resource)]
			})
		}
		if len(others) == 0 && !slices.ContainsFunc(v.Status(r.ID, service).Servers, stops) {
			continue
		}
		counted := c.Answers.Counted(v, r.ID)
		if counted == nil {
			continue
		}
		unfinishedRemnants(c, v, r.ID, counted.Removed, others)
		for _, server := range counted.Servers {
			if stops(server) && server.Connections > 0 {
				c.Report(r.ID, server.Name, "%s stops on %s, which closes the connections of %s there (%d open); first run 'crm lb drain %[3]s %[2]s --wait'",
					service.Clone, server.Name, r.ID, server.Connections)
			}
		}
	}
}

// unfinishedRemnants tells of the removed servers that have connections, on the nodes of some stops.
func unfinishedRemnants(c *guard.Case, v lb.View, resource string, removed []balance.Remnant, stops []policy.Action) {
	host := func(endpoint string) netip.Addr {
		at, _ := netip.ParseAddrPort(endpoint) // a node that has a name in its place was no server
		return at.Addr()
	}
	for _, r := range removed {
		at := slices.IndexFunc(stops, func(a policy.Action) bool {
			return slices.ContainsFunc(v.Addresses[a.Node], func(own string) bool { return host(own) == host(r.Address) })
		})
		if at >= 0 {
			c.Report(resource, stops[at].Node, "%s stops on %s, where %s has connections to its former server %s (%d open); first run 'crm lb drain %[3]s %[4]s --wait'",
				state.BaseName(stops[at].Resource), stops[at].Node, resource, r.Address, r.Connections)
		}
	}
}
