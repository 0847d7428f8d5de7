// Package trait says what kind of thing an agent runs, so that rules ask for the kind and not for agents' names.
package trait

import (
	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/policy"
)

// Set is one trait, or several joined with |.
type Set uint

// The traits.
const (
	Address  Set = 1 << iota // puts the floating address in its parameter ip on a node
	Mount                    // mounts device on directory, with fstype and options
	Balancer                 // spreads the connections to its address over servers
	Database                 // replicates from one primary, and sets node attributes that begin with its name
	Process                  // runs the command line in its parameter command
	Unit                     // runs a systemd unit or an init script
)

// byAgent is keyed by class and type. An empty type stands for all of the class. The provider does not count.
var byAgent = map[[2]string]Set{
	{agents.BuiltIn, "vip"}:            Address,
	{"ocf", "IPaddr2"}:                 Address,
	{agents.BuiltIn, "filesystem"}:     Mount,
	{"ocf", "Filesystem"}:              Mount,
	{agents.BuiltIn, "virtual_server"}: Balancer,
	{agents.BuiltIn, "postgres"}:       Database,
	{agents.BuiltIn, "mariadb"}:        Database,
	{agents.BuiltIn, "process"}:        Process,
	{agents.BuiltIn, "systemd"}:        Unit,
	{"systemd", ""}:                    Unit,
	{"service", ""}:                    Unit,
	{"lsb", ""}:                        Unit,
}

// Of reports whether the agent of a primitive has one of these traits. r may be nil.
func (s Set) Of(r *policy.Resource) bool {
	return r != nil && s&(byAgent[[2]string{r.Class, r.Type}]|byAgent[[2]string{r.Class}]) != 0
}
