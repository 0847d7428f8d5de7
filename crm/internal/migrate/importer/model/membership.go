package model

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/policy"
)

// AddMember adds a node with one address for each link.
func (c *Cluster) AddMember(name string, addresses []string) {
	c.Node(name)
	for _, a := range addresses {
		if _, err := netip.ParseAddr(a); err != nil {
			c.Remark(name, fmt.Sprintf("%q is not an IP address, and Holdfast does not resolve names; specify the address when the node joins, or write:", a), `address = ["IP"]`)
			return
		}
	}
	s := &c.Settings
	s.Members = slices.DeleteFunc(s.Members, func(m config.Member) bool { return m.Name == name })
	s.Members = append(s.Members, config.Member{Name: name, Addresses: addresses})
	for len(addresses) > 1 && len(s.Networks) < len(addresses) {
		s.Networks = append(s.Networks, config.Network{Name: "link" + strconv.Itoa(len(s.Networks)), Port: config.DefaultPort})
	}
}

// SetCorosync translates an option of Corosync's totem or quorum section. Options
// that only tune Corosync's own protocol are ignored.
func (c *Cluster) SetCorosync(name, value string) error {
	switch name {
	case "cluster_name":
		c.Settings.Name = value
		c.Touch(hclindex.Cluster)
	case "token":
		ms, err := strconv.ParseUint(value, 10, 32)
		if err != nil {
			return fmt.Errorf("token must be a number of milliseconds, not %q", value)
		}
		c.Settings.FailureTimeout = max(time.Duration(ms)*time.Millisecond, config.MinFailureTimeout)
		c.Settings.NamesTimeout = true
		c.Touch(hclindex.Cluster)
	case "last_man_standing":
		c.Settings.KeepVotes = !policy.IsTrue(value)
	case "two_node":
		if policy.IsTrue(value) {
			c.Remark(name, "is not needed: in a two-node cluster, the surviving node continues after fencing the other. To verify that fencing works, run:", "crm fence test NODE")
		}
	case "auto_tie_breaker":
		if policy.IsTrue(value) {
			c.NeedsWitness(name)
		}
	}
	return nil
}

// NeedsWitness remarks on a Corosync feature that a witness replaces.
func (c *Cluster) NeedsWitness(feature string) {
	c.Remark(feature, "is left out: Holdfast uses a witness as the tie-breaker; on a machine outside the cluster, run:", "crm witness join TOKEN")
}

// SetSBD takes the disks from SBD_DEVICE. Without disks, sbd fences by watchdog alone.
func (c *Cluster) SetSBD(devices []string) {
	c.SBDDevices = devices
	if len(devices) == 0 {
		c.Remark("sbd", "sbd without disks is left out; with three or more nodes, write:", `fence "watchdog" "self" {}`)
	}
}
