// Package transitions groups the cluster's event history into transitions, each consisting of a cause and the
// actions that followed.
//
// The cluster replans after every result and runs independent recoveries concurrently, so it records no such
// groups itself. Events are therefore grouped by time. If two recoveries overlap, the later actions of the
// first are listed under the second, each with its own reason.
package transitions
