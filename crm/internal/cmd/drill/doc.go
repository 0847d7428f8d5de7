// Package drill implements "crm drill", which tests failover on a cluster's real machines.
//
// A drill is a sequence of ordinary moves and fencings, so the daemon's safety rules apply to each step.
// It never forces a change, and keeps no state of its own in the cluster.
package drill
