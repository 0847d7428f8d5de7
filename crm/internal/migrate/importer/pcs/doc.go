// Package pcs imports commands of pcs 0.9 to 0.12, a Pacemaker administration tool, by applying them to an
// in-memory configuration.
//
// Commands that only look at a cluster or start its services are skipped. A command that is not known is an
// error, so that no change is lost silently. Working files (-f FILE, cib-push) are all treated as the same
// configuration.
package pcs
