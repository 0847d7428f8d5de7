// Package pcs carries out the commands of pcs 0.9 to 0.12 on a configuration in
// memory.
//
// Commands that only look at a cluster or start its services are skipped. A
// command that is not known is an error, so that no change is lost silently.
// Working files (-f FILE, cib-push) are all taken to be the one configuration.
package pcs
