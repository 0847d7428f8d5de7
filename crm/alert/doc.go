// Package alert derives events from changes of the cluster state, and sends them to scripts, mail recipients,
// webhooks and OpenTelemetry collectors.
//
// An event is a difference between two replicated states, so every member derives the same events. The leader
// sends them and records its progress in the replicated log, from which the next leader resumes.
//
// Guarantees:
//
//   - Each event is delivered once, even if the leader changes. Only an event in transit when a leader fails
//     may be delivered twice.
//   - Scripts receive the same environment variables as Pacemaker's alert agents, so existing scripts keep
//     working.
//   - An unresponsive recipient delays neither other recipients nor the cluster.
//
// Alerts never influence the cluster's decisions.
package alert
