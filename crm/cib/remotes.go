package cib

import (
	"net/netip"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// Pacemaker defines a remote node by a connection resource, so the export adds one for each node of
// [policy.KindRemote]. The status of such a node is still that of a member, and the connection has no history.
// The export marks that status, so that a simulation can read the node back as a member.
const kindAttribute = "holdfast_kind"

// withConnections returns the configuration as Pacemaker would have it.
func withConnections(cfg policy.Config, members []config.Member) *policy.Config {
	cfg.Nodes, cfg.Resources = slices.Clone(cfg.Nodes), slices.Clip(cfg.Resources)
	for i, n := range cfg.Nodes {
		if !n.IsRemote() {
			continue
		}
		cfg.Nodes[i].Type = "remote"
		r := policy.Resource{
			ID: n.Name, Kind: policy.Primitive, Class: "ocf", Provider: "pacemaker", Type: "remote",
			Operations: policy.Operations{List: []policy.Op{{Name: policy.TaskMonitor, Interval: "30s"}}},
		}
		if m := slices.IndexFunc(members, func(m config.Member) bool { return m.Name == n.Name && len(m.Addresses) > 0 }); m >= 0 {
			server := members[m].Addresses[0]
			if withPort, err := netip.ParseAddrPort(server); err == nil {
				server = withPort.Addr().String()
			}
			r.Params = []policy.NVSet{{Pairs: []policy.Pair{{Name: "server", Value: server}}}}
		}
		cfg.Resources = append(cfg.Resources, r)
	}
	return &cfg
}

// dropConnections reverses withConnections for the nodes that are marked in a status.
func (d *Document) dropConnections(status *element) {
	for _, e := range status.children {
		if e.attr(kindAttribute) != policy.KindRemote {
			continue
		}
		cfg, name := d.Config, e.attr("uname")
		node := slices.IndexFunc(cfg.Nodes, func(n policy.Node) bool { return n.Name == name })
		connection := slices.IndexFunc(cfg.Resources, func(r policy.Resource) bool { return r.ID == name && static.IsRemote(r) })
		if node < 0 || connection < 0 {
			continue
		}
		if server, ok := static.Value(cfg.Resources[connection].Params, "server"); ok {
			d.Members = append(d.Members, config.Member{Name: name, Addresses: []string{server}})
		}
		cfg.Nodes[node].Type, cfg.Nodes[node].Kind = "", policy.KindRemote
		cfg.Resources = slices.Delete(cfg.Resources, connection, connection+1)
	}
}
