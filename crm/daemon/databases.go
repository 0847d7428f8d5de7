package daemon

import (
	"context"
	"net"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/postgres"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// databaseCluster is the cluster as agents of replicated databases see it.
type databaseCluster struct{ *Daemon }

// Nodes are the members at their first addresses.
func (c databaseCluster) Nodes() []postgres.Node {
	st := c.machine.State()
	var nodes []postgres.Node
	for _, m := range c.member.View().Members {
		if m.Witness { // it has no data, and could not say so
			continue
		}
		n := postgres.Node{Name: m.Name}
		if len(m.Addresses) > 0 {
			n.Address, _, _ = net.SplitHostPort(m.Addresses[0])
		}
		if s := st.Nodes[m.Name]; s != nil {
			n.Online = s.Phase == state.PhaseMember
		}
		nodes = append(nodes, n)
	}
	return nodes
}

// Attribute reads an attribute from the local copy of the state.
func (c databaseCluster) Attribute(node, name string) string {
	st := c.machine.State()
	if node == "" {
		return st.Attributes[name]
	}
	if n := st.Nodes[node]; n != nil {
		return n.Attributes[name]
	}
	return ""
}

// SetAttribute writes an attribute through the log.
func (c databaseCluster) SetAttribute(ctx context.Context, node, name, value string) error {
	if c.mustNotWait() { // a stop would wait for a leader once for each attribute
		return c.logWaits.begin()(core.ErrNoQuorum)
	}
	ctx, cancel := c.whileLeased(ctx)
	defer cancel()
	return c.proposeOnce(ctx, state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: name, Value: value, Delete: value == ""}})
}

// Barred reports whether the policy would not let a replica replace its primary. It never waits.
func (c databaseCluster) Barred(resource, node string) bool {
	return c.outlook.Latest().Barred[lookup.Arrival{Resource: resource, Node: node}] != ""
}

// ServiceAddresses are the addresses that have to run with a database.
func (c databaseCluster) ServiceAddresses(resource string) []string {
	return addressesWith(c.machine.State().Config.Policy, resource)
}

func addressesWith(cfg *policy.Config, resource string) []string {
	if cfg == nil {
		return nil
	}
	var out []string
	for _, constraint := range cfg.Constraints {
		c := constraint.Colocation
		if c == nil || !strings.EqualFold(strings.TrimPrefix(c.Score, "+"), "INFINITY") {
			continue
		}
		vip, with := state.FindResource(cfg, c.Resource), state.FindResource(cfg, c.With)
		if vip == nil || with == nil || vip.Type != "vip" || !state.Descendants(with)[resource] {
			continue
		}
		for _, value := range static.WrittenValues(vip.Params, "ip") {
			if ip, _, _ := strings.Cut(value, "/"); net.ParseIP(ip) != nil {
				out = append(out, ip)
			}
		}
	}
	return out
}
