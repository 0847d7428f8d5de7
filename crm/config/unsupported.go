package config

import (
	"github.com/hashicorp/hcl/v2"

	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
)

// The language has reserved these words, and this version does not carry them out. A configuration that uses one is refused.

// absentBlocks are whole blocks, with what to do instead.
var absentBlocks = map[string]string{
	"witness":     "a witness joins as a node does: 'crm witness join' on its machine",
	"site":        "each site is a cluster of its own",
	"job":         "run it from a systemd timer on a node, or as a resource",
	"fence_level": "write a fence_topology with level blocks",
}

// absentQuorum are the arguments of quorum beside plain majority, and what holds
// without them.
var absentQuorum = []struct{ name, instead string }{
	{"tie-breaker", "a majority of the nodes decides"},
	{"wait-for-all", "a node that starts waits by itself where it has to"},
	{"two-node", "the last of two nodes goes on by itself, once the other one is fenced"},
}

// absentAgents are reserved names of built-in agents, each with the agent to use instead.
var absentAgents = map[string]string{
	"lvm":      "use ocf:heartbeat:LVM-activate",
	"exportfs": "use ocf:heartbeat:exportfs",
	"ping":     "use ocf:pacemaker:ping",
}

// absent reports one of them.
func (d *decoder) absent(rng hcl.Range, what, instead string) {
	text := "this version does not have the " + what
	if instead != "" {
		text += "; " + instead
	}
	d.errorf(rng, syntax.NotInThisVersion, "Not in this version", "%s", text)
}
