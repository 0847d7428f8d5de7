// Package trace converts the cluster's event history into OpenTelemetry traces and log records.
//
// [Divide] groups events into episodes: causes, and the actions that followed. An episode becomes one trace.
// A failover is one episode from the last heartbeat to the last start, whatever else happens meanwhile. All
// times and IDs come from the events, so any node builds the same trace, even a node that became the leader
// during the episode.
//
// [Traces] and [Logs] write the JSON encoding of OTLP/HTTP. The package has no I/O and no clock.
package trace
