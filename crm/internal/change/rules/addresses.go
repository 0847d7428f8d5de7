package rules

import (
	"bytes"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// AddressTaken finds a new address that belongs to another member or to a resource.
var AddressTaken = guard.Rule{
	Code: "address-taken", Level: finding.Refuse, On: guard.Readdress,
	Meaning: "A member's new address belongs to another member, or is a service address that moves between nodes.",
	Remedy:  "Choose a fixed address of the member's own machine.",
	Judge: func(c *guard.Case) {
		current, wanted, primitives := c.Cluster.Addresses(), c.Command.RecordAddresses.Nodes, configuredPrimitives(c)
		floating, index := static.Addresses(primitives)
		for _, node := range mapkeys.Sorted(wanted) {
			if owner, address := apitypes.AddressOwner(node, current, wanted); owner != "" {
				c.Report("", node, "%s cannot use %s, which is an address of %s", node, address, owner)
			}
			for _, ip := range floating {
				if id := primitives[index[ip]].ID; slices.Contains(lists.Map(wanted[node], static.IP), static.IP(ip)) {
					c.Report(id, node, "%s cannot use %s, which is the service address of the resource %s", node, ip, id)
				}
			}
		}
	},
}

// AddressCutsOff finds a node that may run resources and cannot take part in the test of new addresses.
var AddressCutsOff = guard.Rule{
	Code: "address-cuts-off", Level: finding.Refuse, On: guard.Readdress,
	Meaning: "A node is online but is not heard, so it cannot test new addresses. The change could cut it off and get it fenced.",
	Remedy:  "Wait until 'crm cluster status' shows the node as up, or until it is offline.",
	Judge: func(c *guard.Case) {
		for _, node := range c.Nodes {
			if n := c.From.Nodes[node]; n != nil && n.Phase != state.PhaseDown && n.Phase != state.PhaseLost {
				c.Report("", node, "%s is online but is not heard, so new addresses could cut it off: see 'crm cluster status'", node)
			}
		}
	},
}

// AddressUntested finds a member that is down during a change of addresses.
var AddressUntested = guard.Rule{
	Code: "address-untested", Level: finding.NeedsForce, On: guard.Readdress,
	Meaning: "A member is down, so it cannot test new addresses. It learns of them when it returns, if the others can still reach it.",
	Remedy:  "Start the member, or use -F. If its own addresses change, also run 'crm cluster renumber' on it.",
	Judge: func(c *guard.Case) {
		wanted := c.Command.RecordAddresses.Nodes
		for _, node := range c.Nodes {
			if wanted[node] != nil {
				c.Report("", node, "%s is down and cannot test its new addresses: it needs 'crm cluster renumber' before it starts", node)
			} else if len(wanted) > 0 {
				c.Report("", node, "%s is down and cannot test the new addresses", node)
			} else if slices.ContainsFunc(c.Cluster.Members, func(m apitypes.Member) bool { return m.Name == node && len(m.SpareAddresses) > 0 }) {
				c.Report("", node, "%s is down and may have missed the change: keep its old and new addresses until it is back", node)
			}
		}
	},
}

// AddressReplicates finds a database that replicates over an address that changes.
var AddressReplicates = guard.Rule{
	Code: "address-replicates", Level: finding.NeedsForce, On: guard.Readdress,
	Meaning: "Built-in databases replicate over each node's first address, and reconnect when it changes. A server that does not listen on the new address, or rejects it, stops replicating. A Redis server that does not listen there also fails its monitor and is stopped.",
	Remedy:  "Check the servers' listen addresses, access rules such as pg_hba.conf, and the firewalls. Then use -F.",
	Judge: func(c *guard.Case) {
		moves := slices.ContainsFunc(c.Cluster.Members, func(m apitypes.Member) bool {
			next := c.Command.RecordAddresses.Nodes[m.Name]
			return next != nil && !m.Witness && static.IP(next[0]) != static.IP(m.Addresses[0])
		})
		for _, r := range configuredPrimitives(c) {
			if moves && trait.Database.Of(&r) {
				c.Report(r.ID, "", "%s will use the new addresses, and may fail unless its servers listen on them and accept connections from them", r.ID)
			}
		}
	},
}

// AddressInTemplate finds a file whose content may depend on the addresses.
var AddressInTemplate = guard.Rule{
	Code: "address-in-template", Level: finding.Ask, On: guard.Readdress,
	Meaning: "A managed file is a template that refers to addresses. If its content changes, its 'then', 'reload' and 'restart' arguments take effect.",
	Remedy:  "Change the addresses at a time when that is acceptable.",
	Judge: func(c *guard.Case) {
		for _, f := range c.From.FileSpecs() {
			if f.Template && bytes.Contains(f.Content, []byte("address")) && len(c.Command.RecordAddresses.Nodes) > 0 {
				c.Report("", "", "the file %s is rendered again, which may reload or restart the services that use it", f.Path)
			}
		}
	},
}

// AddressStillNamed finds documents that contain an address that a member gives up.
var AddressStillNamed = guard.Rule{
	Code: "address-still-named", Level: finding.Warn, On: guard.Readdress,
	Meaning: "The configuration contains a member's former address, for example in a node block or a parameter. The text is not edited automatically.",
	Remedy:  "Update the configuration before you remove the address from the machine.",
	Judge: func(c *guard.Case) {
		for _, m := range c.Cluster.Members {
			next := lists.Map(c.Command.RecordAddresses.Nodes[m.Name], static.IP)
			for _, old := range lists.Map(m.Addresses, static.IP) {
				if len(next) == 0 || slices.Contains(next, old) {
					continue
				}
				if c.From.Config.Cluster.Site != nil && !m.Witness {
					c.Report("", m.Name, "the other site may still use %s for %s: update its site block before you remove that address", old, m.Name)
				}
				if names := documentsWith(c.From.Config.Documents, old); len(names) > 0 {
					c.Report("", m.Name, "%s, the former address of %s, is still in %s: update the configuration", old, m.Name, strings.Join(names, ", "))
				}
			}
		}
	},
}

// LinkIncomplete finds the nodes that a new link leaves out. A witness is often elsewhere, and need not have it.
var LinkIncomplete = guard.Rule{
	Code: "link-incomplete", Level: finding.Warn, On: guard.Readdress,
	Meaning: "A link is added to some nodes only. It provides no redundancy for connections to the other nodes.",
	Remedy:  "Run 'crm cluster address --add-link' for the other nodes too.",
	Judge: func(c *guard.Case) {
		wanted, links := c.Command.RecordAddresses.Nodes, 0
		for _, m := range c.Cluster.Members {
			if n := len(wanted[m.Name]); n > len(m.Addresses) {
				links = max(links, n)
			}
		}
		for _, m := range c.Cluster.Members {
			if n := max(len(m.Addresses), len(wanted[m.Name])); n < links && !m.Witness {
				c.Report("", m.Name, "%s has no address on link %d: run 'crm cluster address --add-link %[1]s=ADDRESS'", m.Name, n)
			}
		}
	},
}

// documentsWith names the documents that contain an address. An IPv6 address has many spellings.
func documentsWith(documents []state.Document, ip netip.Addr) (names []string) {
	pattern := `\d+(\.\d+){3}`
	if ip.Is6() {
		pattern = `[[:xdigit:]]*(:[[:xdigit:]]*){2,}`
	}
	word := regexp.MustCompile(pattern)
	for _, d := range documents {
		if slices.Contains(lists.Map(word.FindAllString(d.Text, -1), static.IP), ip.WithZone("")) {
			names = append(names, d.Name)
		}
	}
	return names
}

func configuredPrimitives(c *guard.Case) []policy.Resource {
	if c.From.Config.Policy == nil {
		return nil
	}
	return slices.Concat(lists.Map(c.From.Config.Policy.Resources, static.Primitives)...)
}
