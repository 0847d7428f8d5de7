// Package alert tells people and programs what the cluster did.
//
// An event is the difference between two states of the log, so every member
// finds the same events by itself. The designated controller sends them and
// writes into the log how far it came; the next one goes on from there.
//
//	state ────Of─────> events ──Wants──> one call per recipient: script, mail, webhook, OTLP
//
// Promises:
//
//   - What happened is told once, also when the controller changes. Only what was
//     being sent when a controller died may be told twice.
//   - Scripts are called as Pacemaker calls its alert agents: the same variables,
//     so those that exist go on working.
//   - A hanging recipient delays neither other recipients nor the cluster.
//
// It never decides anything, and nobody waits for it.
package alert
