// Package decide turns a state into a decision: a plan, what of it may begin now, and what is held back.
//
//	state ──▶ policy ──▶ spare nodes ──▶ place around unfit nodes ──▶ fencing gate ──▶ Decision
//
// The controller acts on a decision, and previews show one to an operator, so both always agree.
// The package is pure: the time is an argument.
package decide
