package pcs

import (
	"net/netip"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// addRemote reads "NAME [ADDRESS]" and creates the node's connection resource, to which later commands may refer.
// pcs 0.9 takes the address first, which is recognized if it is an IP address.
func (c *call) addRemote() error {
	names := c.Names("op", "meta")
	if len(names) < 1 || len(names) > 2 {
		return usage("NAME [ADDRESS] [NAME=VALUE]…")
	}
	name, address := names[0], names[len(names)-1]
	if _, err := netip.ParseAddr(name); err == nil {
		name, address = address, name
	}
	r, err := c.Cluster.AddResource(model.Primitive(name, "ocf:pacemaker:remote"))
	if err != nil {
		return err
	}
	model.Update(&r.Params, policy.Pair{Name: "server", Value: address})
	c.createClauses(r)
	return nil
}

// deleteRemote removes a remote node, which is given by its name or its address.
func (c *call) deleteRemote() error {
	name := c.Next()
	if name == "" {
		return usage("NAME")
	}
	for _, r := range c.Cluster.Resources() {
		if server, _ := model.Value(r.Params, "server"); static.IsRemote(r.Resource) && (r.ID == name || server == name) {
			c.Cluster.Delete(r.ID)
			c.Cluster.Config.Nodes = slices.DeleteFunc(c.Cluster.Config.Nodes, func(n policy.Node) bool { return n.Name == r.ID })
			return nil
		}
	}
	c.Cluster.Remark(name, "the input removes a remote node that it has not defined, so nothing is removed", "")
	return nil
}
