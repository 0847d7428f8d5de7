// Package systemd manages systemd units as cluster resources, using D-Bus calls and signals.
//
// The resource "systemd:nginx" is the unit nginx.service; other unit types and
// template instances are named in full ("data.mount", "web@1.service"). The
// class "holdfast", type "systemd" is the same with the unit as a parameter.
//
//	start, stop ──▶ StartUnit/StopUnit ──▶ job ──▶ JobRemoved(result) ──▶ look at the unit
//	monitor     ──▶ read the unit's state; wait for a transition until the deadline
//	watch       ──▶ PropertiesChanged of that unit + pidfd of its main process ──▶ Event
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
