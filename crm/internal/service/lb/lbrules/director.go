package lbrules

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbcheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// DirectorUnfit tries the nodes that take a virtual server over, at once or when their scripts have reported.
// No answer counts as no objection.
var DirectorUnfit = guard.Rule{
	Code: "director-unfit", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Move | guard.Apply | guard.Leave | guard.Readmit | guard.Cleanup, Later: true,
	Meaning: "A virtual server would move to a node whose firewall drops client traffic, or which can reach too few healthy backend servers.",
	Remedy:  "Fix the firewall or the network of that node first.",
	Judge: func(c *guard.Case) {
		if !tryDirectors(c, c.To, c.Running, c.After.Plan.Placement, "") && c.Reported != nil {
			once := "once " + strings.Join(c.Plan.Later.If, " and ") + ", "
			tryDirectors(c, c.Reported.To, c.After.Plan.Placement, c.Reported.After.Plan.Placement, once)
		}
	},
}

// tryDirectors reports each virtual server that would not serve where it arrives, and whether there is one.
func tryDirectors(c *guard.Case, st *state.State, from, to []policy.Placement, prefix string) (found bool) {
	if !lb.Balances(st) {
		return false
	}
	present := lookup.ByResource(from)
	for _, at := range lookup.Arrivals(from, to) {
		if lb.Params(state.FindResource(st.Config.Policy, at.Resource)) == nil || dropsClients(st, at.Resource, present[at.Resource][0].Node) != "" {
			continue
		}
		if why := whyUnfit(c, st, at); why != "" {
			c.Report(at.Resource, at.Node, "%s%s would not work on %s%s", prefix, at.Resource, at.Node, why)
			found = true
		}
	}
	return found
}

// whyUnfit is the end of the sentence about a node that could not direct a virtual server, or "".
//
// Invariant: the wait outlasts the node's own limit. A node that is cut off from the servers answers only when its
// checks have timed out.
func whyUnfit(c *guard.Case, st *state.State, at lookup.Arrival) string {
	if why := dropsClients(st, at.Resource, at.Node); why != "" {
		return ": " + why
	}
	arrival := lbcheck.Arriving(st, c.Now, c.Cluster.Addresses(), at.Resource, at.Node)
	c.Answers.Put(arrival.Round, inquiry.LongLimit)
	if arrival.Drops != "" {
		return ": " + arrival.Drops
	}
	if why := arrival.TooFewPass(); why != "" {
		return ", which reaches too few healthy servers: " + inquiry.Discreet(st, why)
	}
	return ""
}

// dropsClients is what a node has reported against the clients of a virtual server, or "".
func dropsClients(st *state.State, resource, node string) string {
	if n := st.Nodes[node]; n != nil {
		for _, o := range n.Objections() {
			if slices.Contains(o.Stops, resource) {
				return o.Text
			}
		}
	}
	return ""
}
