// Package runner executes the commands of jobs and rolling updates on the local node. Each execution is
// called an attempt. Jobs and rolling updates use separate runners.
//
//	daemon: lock the attempt's file ─▶ start the supervisor, which inherits the lock ─▶ wait for the lock ─▶ report
//	supervisor: note its pid ─▶ start the command ─▶ keep its output ─▶ kill leftovers ─▶ note the result
//
// The supervisor is the crm binary run under another name. It outlives the daemon and communicates only
// through the attempt's file, so restarting or upgrading the daemon interrupts no command. Later versions
// must be able to read that file.
//
// Invariants:
//
//   - An attempt's command starts at most once. Starting it requires the lock on the attempt's file, and is
//     refused if a supervisor has already recorded itself there. The file is removed only when the cluster
//     state no longer lists the attempt as running.
//   - Completion is reported only when no process of the attempt is left.
package runner
