// Package witness implements "crm witness run", a tie-breaking daemon that votes in clusters but runs no
// resources.
//
//	err := witness.Run(ctx, cfg, ready)
//
// When a cluster splits into equal halves, neither has a majority. A witness at a third site is a member with
// its own log, whose vote makes the total odd. One daemon serves any number of clusters on one port. The
// clusters are isolated: each [clusterMember] has its own identity, log and counters, in a directory named
// after the cluster ID.
//
// The witness stores each cluster's replicated state without interpreting it, and reports its own status to
// systemd.
//
// membership/core and docs/dev/membership.md explain when the vote counts and why a witness never remains
// leader.
package witness
