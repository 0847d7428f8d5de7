// Package transitions divides a history into causes and the actions that followed them.
//
// The controller has no transitions of its own: it decides anew after every result, and
// independent recoveries run at the same time. So the division goes by time. When two recoveries
// overlap, the later actions of the first stand under the second, each with its own reason.
package transitions
