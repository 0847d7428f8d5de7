// Package runner carries out the attempts of one node: those of jobs, and in a second runner those of a roll.
//
//	daemon: lock the attempt's file ─▶ start the supervisor, which inherits the lock ─▶ wait for the lock ─▶ report
//	supervisor: note its pid ─▶ start the command ─▶ keep its output ─▶ end what it has left ─▶ note the result
//
// The supervisor is this program under another name. It outlives the daemon, and only the file connects the two,
// so a restart or upgrade ends no run. The lines of that file are a format that later versions must read.
//
// Invariants:
//
//   - An attempt's command starts at most once: only under the lock, and only if the file names no supervisor.
//     The file is removed only when the log no longer has the attempt as running.
//   - An end is reported only when no process of the attempt is left.
package runner
