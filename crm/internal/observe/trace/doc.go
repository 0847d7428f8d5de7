// Package trace converts the cluster's event history into OpenTelemetry traces and log records.
//
// [Divide] groups events into episodes: causes, and the actions that followed. An episode becomes one trace.
// A failover is one episode from the failed node's last heartbeat until its last resource has started
// elsewhere, even if unrelated events occur in between. All times and IDs come from the events, so any node
// builds the same trace, even a node that became the leader during the episode.
//
// [Traces] and [Logs] write the JSON encoding of OTLP/HTTP. The package has no I/O and no clock.
package trace
