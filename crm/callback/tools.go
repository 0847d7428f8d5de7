package callback

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
)

// command is one of the names that this program answers to.
type command struct {
	answer    func(context.Context, *call) error
	forAgents bool // the daemon links it for agents
	about     string
}

var commands = map[string]command{
	"attrd_updater":       {attrdUpdater, true, "Set or show an attribute that a node keeps until it boots."},
	"cibadmin":            {cibadmin, true, "Print the configuration and the status as a CIB."},
	"corosync-cfgtool":    {cfgtool, false, "Show the links of this node."},
	"corosync-quorumtool": {quorumtool, false, "Show the quorum and the members."},
	"crm_attribute":       {crmAttribute, true, "Set or show an attribute of a node, a cluster option or a default."},
	"crm_failcount":       {crmFailcount, false, "Show or reset how often a resource has failed on a node."},
	"crm_master":          {crmMaster, true, "Set or show a promotion score."},
	"crm_mon":             {crmMon, true, "Show the status of the cluster."},
	"crm_node":            {crmNode, true, "Show names, numbers and the quorum of the nodes."},
	"crm_resource":        {crmResource, true, "Look at resources, move them and change their values."},
	"crm_simulate":        {crmSimulate, true, "Show what a cluster would do."},
	"crm_standby":         {crmStandby, false, "Show or set whether a node is in standby."},
	"crm_ticket":          {crmTicket, false, "List tickets. This version has none."},
	"crm_verify":          {crmVerify, false, "Check the configuration of this cluster, or a CIB."},
	"pacemakerd":          {pacemakerd, true, "Print the version of Pacemaker whose commands these are."},
	"pcs":                 {pcs, false, "Look at and operate resources, fence devices, nodes and properties."},
	"stonith_admin":       {stonithAdmin, true, "Fence nodes, and look at devices and fencings."},
}

// Names lists the commands that the daemon links for agents.
func Names() []string {
	return slices.DeleteFunc(Tools(), func(name string) bool { return !commands[name].forAgents })
}

// Tools lists every name that the package of compatible commands links to this program:
// those of Names, and those that only scripts and people call.
func Tools() []string { return slices.Sorted(maps.Keys(commands)) }

// Knows says whether a program's path is one of the commands.
func Knows(path string) bool { return commands[filepath.Base(path)].answer != nil }
