// Package track implements the "track" and "ping" resource agents, which test a node periodically and store
// the result in a node attribute.
//
// The track agent runs a script or check, as keepalived's vrrp_script does. The ping agent counts the hosts
// that answer, as ocf:pacemaker:ping does.
//
// The daemon runs the tests. Each started resource keeps its latest result in a file in the run directory.
//
// Invariants:
//
//   - A start completes only after the cluster has recorded the first result.
//   - A failing script does not fail the resource: the monitor reports "degraded", and nothing is restarted.
//   - Restarting the daemon changes no result. An interrupted test is ignored, and the new daemon reads the
//     saved result and resumes testing when it first monitors or watches the resource.
//   - Restarting the resource also keeps the result, until new tests contradict it.
//   - After a stop, none of the script's processes remain.
package track
