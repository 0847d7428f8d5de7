// Package systemd manages systemd units as cluster resources, using D-Bus calls and signals.
//
// The resource "systemd:nginx" is the unit nginx.service; other unit types and template instances are named
// in full ("data.mount", "web@1.service"). The agent "holdfast:systemd" is equivalent, but takes the unit's
// name as a parameter.
//
// To start or stop a unit, the agent queues a systemd job, waits for the JobRemoved signal, and then verifies
// the unit's state. Monitor reads that state; if the unit is still starting or stopping, it waits, at most
// until the deadline. Watch sends an event when the unit's properties change or its main process exits.
//
// In addition to the guarantees of all agents:
//
//   - A job's completion is never missed, even if its signal arrives before the reply that identifies the
//     job.
//   - A brief systemd outage (daemon-reexec or a bus restart) does not fail the resource. The agent
//     reconnects, resubscribes and retries until the operation's deadline.
//   - A stop leaves no process behind, regardless of KillMode=.
//   - A stop also stops the unit's parts: the units that it starts and that are tied to it by PartOf= or
//     BindsTo=. If a unit, such as a target, runs no program of its own, its state is derived from its parts.
//   - A stop works even while systemd is stopping the Holdfast daemon (see stopMode).
//
// Drop-in files prevent systemd from restarting managed units, and make Holdfast stop first at shutdown. They
// are updated when the configuration changes, not at each start; see [Agent.Sync].
//
// The agent never parses the output of systemctl, never polls an idle unit, and never enables or disables a
// unit.
package systemd
