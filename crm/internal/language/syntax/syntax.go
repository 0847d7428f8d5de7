// Package syntax defines the diagnostic codes for errors that crm/config finds in individual lines of a
// configuration. Package lint covers configurations that are valid but harmful.
package syntax

import "github.com/holdfast-ha/holdfast/crm/internal/finding"

// The codes. [Codes] explains them.
const (
	Unreadable       finding.Code = "syntax-error"
	WrongExpression  finding.Code = "wrong-expression"
	UnknownArgument  finding.Code = "unknown-argument"
	MissingArgument  finding.Code = "missing-argument"
	WrongBlock       finding.Code = "wrong-block"
	WrongValue       finding.Code = "wrong-value"
	DoubtfulValue    finding.Code = "doubtful-value"
	WrongCondition   finding.Code = "wrong-condition"
	WrongName        finding.Code = "wrong-name"
	UnknownName      finding.Code = "unknown-name"
	UnknownNode      finding.Code = "unknown-node"
	UnknownOption    finding.Code = "unknown-option"
	WrongReference   finding.Code = "wrong-reference"
	DuplicateName    finding.Code = "duplicate-name" // Object is the document of the first definition
	WrittenTwice     finding.Code = "written-twice"
	UnknownAgent     finding.Code = "unknown-agent"
	AgentNotChecked  finding.Code = "agent-not-checked"
	UnknownParameter finding.Code = "unknown-parameter" // Object is the parameter
	MissingParameter finding.Code = "missing-parameter" // Object is the parameter
	SecretInTheOpen  finding.Code = "secret-in-the-open"
	WrongPermission  finding.Code = "wrong-permission"
	WithoutEffect    finding.Code = "without-effect"
	NotInThisVersion finding.Code = "not-in-this-version"
	TwoWatchdogs     finding.Code = "two-watchdogs"
	TooLarge         finding.Code = "configuration-too-large"
	MoreFindings     finding.Code = "more-findings"

	// What policy.Check reports.
	Impossible   finding.Code = "impossible-configuration"
	Questionable finding.Code = "questionable-configuration"
	OrderLoop    finding.Code = "order-loop"
)

// Codes explains the codes of this package.
var Codes = []finding.Explanation{
	{Code: Unreadable, Meaning: "The document is not valid HCL, so none of it is read.", Remedy: "Look for a missing quote, brace or equals sign in or before the line."},
	{Code: WrongExpression, Meaning: "An expression, a variable or a for_each has no value that can be computed.", Remedy: "Put text into quotes, declare the variable or give it a value."},
	{Code: UnknownArgument, Meaning: "The language has no such argument or block in this place.", Remedy: "Correct the spelling, or move it to the block that takes it."},
	{Code: MissingArgument, Meaning: "A block lacks an argument, a label or an inner block that it needs.", Remedy: "Add the missing part as the message shows."},
	{Code: WrongBlock, Meaning: "A block is not allowed in this place, or its parts conflict.", Remedy: "Write the block in the form that the message names."},
	{Code: WrongValue, Meaning: "A value has the wrong type, form or range.", Remedy: "Correct the value. To keep a value of an imported configuration, write literal(\"…\")."},
	{Code: DoubtfulValue, Meaning: "A value is allowed, but probably not what is meant.", Remedy: "Check the value and its unit."},
	{Code: WrongCondition, Meaning: "A rule's \"when\" condition uses a name, a call or a comparison that is not allowed.", Remedy: "Use the forms in the reference of the configuration."},
	{Code: WrongName, Meaning: "A name has characters that are not allowed, or is reserved.", Remedy: "Use letters, digits, _, - and ., and begin with a letter."},
	{Code: UnknownName, Meaning: "A reference names an object that no document defines.", Remedy: "Correct the name, or apply the document that defines it too."},
	{Code: UnknownNode, Meaning: "The configuration refers to a node that is not in the cluster. If the node is a former member, this is only a warning.", Remedy: "Correct the name, add a node block, or remove the reference."},
	{Code: UnknownOption, Meaning: "An option or a meta-attribute is unknown. It is rejected if it looks like a typing error, and otherwise kept without effect.", Remedy: "Correct the spelling, or remove it."},
	{Code: WrongReference, Meaning: "A reference names an object, a role or an action that is not allowed here.", Remedy: "Name one object of the kind that the message asks for."},
	{Code: DuplicateName, Meaning: "Two objects have the same name. Applying a file replaces only the document with the same name as the file.", Remedy: "Rename one object, or give the file the name of the document that it is to replace."},
	{Code: WrittenTwice, Meaning: "An argument, block or entry appears twice, but is allowed only once.", Remedy: "Remove one of the duplicates."},
	{Code: UnknownAgent, Meaning: "The node has no agent of this name.", Remedy: "Correct the name, or install the agent on every node."},
	{Code: AgentNotChecked, Meaning: "The agent's parameters are not checked, because the agent did not return its metadata or its name has the prefix \"literal:\".", Remedy: "Test the resource or device before you rely on it."},
	{Code: UnknownParameter, Meaning: "The agent does not declare this parameter.", Remedy: "Correct the parameter's name. To pass parameters to the agent unchecked, prefix the agent's name with \"literal:\"."},
	{Code: MissingParameter, Meaning: "The agent requires a parameter that is not given.", Remedy: "Add the parameter."},
	{Code: SecretInTheOpen, Meaning: "A secret is used where plans and the history would show it, or inside other text.", Remedy: "Use secret(\"NAME\") only as the whole value of a parameter."},
	{Code: WrongPermission, Meaning: "A permission or a role cannot be enforced as it is written.", Remedy: "Rewrite the permission as the message suggests, or use a built-in role."},
	{Code: WithoutEffect, Meaning: "An option, a parameter, a permission or a constraint is accepted and changes nothing.", Remedy: "Remove the setting, or use the alternative that the message suggests."},
	{Code: NotInThisVersion, Meaning: "Pacemaker has this feature and Holdfast does not. If the active configuration already uses it, other changes are still accepted.", Remedy: "Remove the feature, and use the alternative that the message suggests."},
	{Code: TwoWatchdogs, Meaning: "Two nodes rely on watchdogs alone. When one is lost, the other has no majority, and its watchdog resets it too.", Remedy: "Add a node, SBD disks, or a device that switches power."},
	{Code: TooLarge, Meaning: "A document, a value or a list exceeds a limit.", Remedy: "Make the document, value or list smaller or simpler."},
	{Code: MoreFindings, Meaning: "There are more errors or warnings than are shown.", Remedy: "Fix the problems that are shown, and check again."},
	{Code: Impossible, Meaning: "The policy engine cannot work with the configuration.", Remedy: "Change the object that the message names."},
	{Code: Questionable, Meaning: "The policy engine would ignore a part of the configuration, or interpret it in an unexpected way.", Remedy: "Change the object that the message names."},
	{Code: OrderLoop, Meaning: "Order constraints form a cycle. Resources in the cycle keep running, but can never start again.", Remedy: "Remove one of the orders. A group orders its members too."},
}
