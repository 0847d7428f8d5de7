// Package runner executes the commands of jobs and rolling updates on the local node. Each execution is
// called an attempt. Jobs and rolling updates use separate runners.
//
// For each attempt, the daemon locks a file and starts a supervisor process, which inherits the lock. The
// supervisor writes its process ID to the file, runs the command and saves the output. When the command
// exits, the supervisor kills any remaining processes, records the result and exits. That releases the lock,
// which tells the daemon to report the result.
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
