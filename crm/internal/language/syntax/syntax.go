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
	{Code: WrongExpression, Meaning: "An expression, a variable or a for_each argument cannot be evaluated.", Remedy: "If the value is literal text, enclose it in quotes. If it refers to a variable, make sure that the variable is declared and has a value."},
	{Code: UnknownArgument, Meaning: "An argument or block is unknown, or is not allowed at this position.", Remedy: "If the name is misspelled, correct it. Otherwise, move the argument or block into a block that accepts it."},
	{Code: MissingArgument, Meaning: "A block is missing a required argument, label or nested block.", Remedy: "Add the missing part as the message shows."},
	{Code: WrongBlock, Meaning: "A block is not allowed in this place, or its parts conflict.", Remedy: "Rewrite the block as shown in the error message."},
	{Code: WrongValue, Meaning: "A value has the wrong type, form or range.", Remedy: "Correct the value. To keep an imported value without validation, wrap it in literal(\"…\")."},
	{Code: DoubtfulValue, Meaning: "A value is valid, but is probably a mistake.", Remedy: "Check the value and its unit."},
	{Code: WrongCondition, Meaning: "A rule's \"when\" condition uses a name, a call or a comparison that is not allowed.", Remedy: "Use one of the conditions listed in the configuration reference."},
	{Code: WrongName, Meaning: "A name has characters that are not allowed, or is reserved.", Remedy: "Use letters, digits, _, - and ., and begin with a letter."},
	{Code: UnknownName, Meaning: "A reference names an object that no document defines.", Remedy: "If the name is misspelled, correct it. If the object is defined in another document, apply that document as well."},
	{Code: UnknownNode, Meaning: "The configuration refers to a node that is not in the cluster. If the node is a former member, this is only a warning.", Remedy: "Correct the name, add a node block, or remove the reference."},
	{Code: UnknownOption, Meaning: "An option or a meta-attribute is unknown. It is rejected if it looks like a typing error, and otherwise kept without effect.", Remedy: "Correct the spelling, or remove the setting."},
	{Code: WrongReference, Meaning: "A reference names an object, a role or an action that is not allowed here.", Remedy: "Refer to a single object of the type given in the error message."},
	{Code: DuplicateName, Meaning: "Two objects have the same name. Applying a file replaces only the document with the same name as the file.", Remedy: "Rename one of the objects. If the file is meant to replace an existing document, give the file the same name as that document."},
	{Code: WrittenTwice, Meaning: "An argument, block or entry appears twice, but is allowed only once.", Remedy: "Remove one of the duplicates."},
	{Code: UnknownAgent, Meaning: "The node has no agent of this name.", Remedy: "Correct the name, or install the agent on every node."},
	{Code: AgentNotChecked, Meaning: "The agent's parameters are not checked, because the agent did not return its metadata or its name has the prefix \"literal:\".", Remedy: "Test the resource or device before you rely on it."},
	{Code: UnknownParameter, Meaning: "The agent does not declare this parameter.", Remedy: "Correct the parameter's name. To pass parameters to the agent unchecked, prefix the agent's name with \"literal:\"."},
	{Code: MissingParameter, Meaning: "The agent requires a parameter that is not given.", Remedy: "Add the parameter."},
	{Code: SecretInTheOpen, Meaning: "A secret is used where plans and the history would show it, or inside other text.", Remedy: "Use secret(\"NAME\") only as the whole value of a parameter."},
	{Code: WrongPermission, Meaning: "A permission or a role cannot be enforced as it is written.", Remedy: "Rewrite the permission as the message suggests, or use a built-in role."},
	{Code: WithoutEffect, Meaning: "An option, a parameter, a permission or a constraint is accepted but has no effect.", Remedy: "Remove the setting, or use the alternative that the message suggests."},
	{Code: NotInThisVersion, Meaning: "Pacemaker has this feature and Holdfast does not. If the active configuration already uses it, other changes are still accepted.", Remedy: "Remove the feature, and use the alternative that the message suggests."},
	{Code: TooLarge, Meaning: "A document, a value or a list exceeds a limit.", Remedy: "Make the document, value or list smaller or simpler."},
	{Code: MoreFindings, Meaning: "There are more errors or warnings than are shown.", Remedy: "Fix the problems that are shown, and check again."},
	{Code: Impossible, Meaning: "The policy engine cannot process the configuration.", Remedy: "Correct the object named in the error message."},
	{Code: Questionable, Meaning: "The policy engine would ignore a part of the configuration, or interpret it in an unexpected way.", Remedy: "Correct the object named in the error message."},
	{Code: OrderLoop, Meaning: "Order constraints form a cycle. Resources in the cycle keep running, but can never start again.", Remedy: "Remove one of the order constraints in the cycle. Note that a group implicitly orders its members."},
}
