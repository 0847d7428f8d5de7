package ops

import (
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

// The codes of what requests find by themselves. All else is found by rules.
const (
	UnknownAccount finding.Code = "unknown-account"
	MayBeOn        finding.Code = "node-may-be-on"
	MayLoseChanges finding.Code = "may-lose-changes"
)

// Codes explains them.
var Codes = []finding.Explanation{
	{Code: UnknownAccount, Meaning: "An acl_user or acl_group block names an account that this node does not know, so it grants nothing there.", Remedy: "Check the spelling, or create the account on all nodes."},
	{Code: MayBeOn, Meaning: "Somebody says that a node is off, but it was just heard, answers now, or was not named. What runs there would be started a second time.", Remedy: "Switch the machine off, wait until it is silent, and repeat the command."},
	{Code: MayLoseChanges, Meaning: "This node would go on without others that may have acknowledged changes which it lacks.", Remedy: "Switch the other node on. If it never comes back: 'crm node confirm-off NODE --accept-loss'."},
}

// unsafe refuses a person's word about a node. -F does not lift that: the commands have their own ways to insist.
func unsafe(code finding.Code, node, format string, args ...any) error {
	return apitypes.Refuse(apitypes.Unsafe, finding.New(code, finding.Refuse, format, args...).About("", node))
}
