package health

import (
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// The first release stored enable-acl = true and let nobody in. Invariant: neither an upgrade
// nor an unrelated change opens the cluster to the users of such a text. Its acl blocks count
// from the change that switches the option on.

// AclsWait says whether enable-acl is on and was never switched on under a version that enforces it.
func AclsWait(c *state.Config) bool { return !c.Cluster.ACLs && config.ACLsEnabled(c.Policy) }

const AclsWaitText = "enable-acl was set under a version that did not enforce it, so the acl blocks grant nothing yet: " +
	"review them with 'crm access list', then run 'crm configure property enable-acl=false' and the same with true"
