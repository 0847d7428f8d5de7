package callback

import "slices"

// forScripts are the commands that scripts and people call, and agents do not.
var forScripts = []string{
	"corosync-cfgtool", "corosync-quorumtool", "crm_failcount", "crm_standby", "crm_ticket", "crm_verify", "pcs",
}

// Tools lists every name that the package of compatible commands links to this program:
// those of Names, and those that only scripts and people call.
func Tools() []string { return slices.Sorted(slices.Values(slices.Concat(Names(), forScripts))) }
