// Package standalone keeps addresses and stateless services available on a node that has no quorum. It is pure.
//
// The node then runs a private cluster with itself as the only member: a state in memory, the usual controller and a
// second executor. That cluster has only the resources of [static.Standalone]. Monitors, constraints and recovery thus
// work as always. The one addition is that an address is banned while another machine answers for it (contest.go).
//
//	following the log ──no quorum──▶ private cluster ──quorum, one holder──▶ handing back ──▶ following the log
//
// To hand the resources back, the node has the log forget their history. The leader probes them, and adopts those that run.
//
// Invariant: a resource takes orders from the log or from the private cluster, never from both.
package standalone
