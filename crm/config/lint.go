package config

import (
	"time"

	"github.com/hashicorp/hcl/v2"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// lint adds what package lint finds in the decoded configuration.
func (d *decoder) lint() {
	in := lint.Input{
		Config: d.out.Policy, InForce: d.opt.InForce, Name: d.out.Cluster.Name, NameAt: posOf(d.clusterAt), Nodes: mapkeys.Sorted(d.names.nodes),
		ClusterNames: d.opt.ClusterNames, NodeAddresses: d.opt.NodeAddresses, Metadata: d.metadata,
		ToRun: d.opt.ToRun, Force: d.opt.Force, Advice: !d.opt.NoLints, Foreign: d.opt.ACLsWork,
	}
	in.Checker, _ = d.opt.Agents.(agents.Checker)
	in.Owner, _ = d.opt.Agents.(agents.Owner)
	in.Members = lists.Map(d.out.Cluster.Members, func(m Member) lint.Member { return lint.Member(m) })
	in.Errors = lists.Map(d.found.Errors(), Diagnostic.Pos)
	for _, f := range lint.Check(in) {
		d.add(d.placeOf(f.Finding), f.Title, f.Finding)
	}
}

// placeOf is the head of a finding's subject if that stands in its line, and else the line.
func (d *decoder) placeOf(f finding.Finding) hcl.Range {
	for _, head := range []hcl.Range{d.ranges[f.Resource], d.names.nodes[f.Node], d.clusterAt} {
		if posOf(head) == f.At {
			return head
		}
	}
	return d.lineRange(f.At)
}

// Timeout is what a configuration allows for an operation of a resource.
func Timeout(c *policy.Config, r policy.Resource, name string) time.Duration {
	return static.Timeout(c, r, name)
}

// Disk is a device that one machine at a time may mount, or a systemd unit, with the resource that has it.
type Disk = lint.Disk

// Disks lists them. Only a node can tell whether two names mean one device.
func Disks(c *policy.Config, owner agents.Owner) []Disk { return lint.Disks(c, owner) }

// Apart returns a test of whether the second of two primitives may run on another node than the first, and
// on that one alone: it is not cloned, and no group or mandatory colocation ties them.
func Apart(c *policy.Config) func(primitive, other string) bool { return lint.Apart(c) }

// NeverTogether returns a test of whether a mandatory colocation keeps two primitives on different nodes.
func NeverTogether(c *policy.Config) func(a, b string) bool { return lint.NeverTogether(c) }

// MountPoints returns the directories on which resources mount file systems, by primitive.
func MountPoints(c *policy.Config) map[string]string { return lint.MountPoints(c) }

// Parts of messages.
const (
	SlotsHarm        = lint.SlotsHarm        // what comes of SBD slots and a file system on one disk
	InsteadOfBundles = lint.InsteadOfBundles // what to do where a Pacemaker cluster has a bundle
)
