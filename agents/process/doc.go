// Package process implements the "holdfast:process" resource agent, which runs and supervises a foreground
// command.
//
// It is intended for machines without systemd, for the demo, and for programs that only need to be started,
// monitored and stopped:
//
//	agent "process" {
//	  command = "/usr/sbin/nginx -g 'daemon off;'"
//	  ready   = "tcp:127.0.0.1:80"
//	}
//
// The command runs in its own session and process group, and survives a restart of the Holdfast daemon. The
// new daemon finds it through a pid file that records the pid, start time and boot ID, so a reused pid is
// never mistaken for it. If the file is lost, the process is identified by HOLDFAST_PIDFILE in its
// environment.
//
// To ensure that no command runs without a pid file, the agent first starts a shell that waits on a pipe. It
// writes the pid file, and only then tells the shell to execute the command. If the daemon dies before then,
// the pipe closes and the shell exits.
//
// Stop sends the signal named by the "stop-signal" parameter to the process group, followed by SIGKILL after
// the "kill-after" period. Watch uses a pidfd to report the process's exit within milliseconds.
//
// In addition to the guarantees of all agents:
//
//   - A resource is never started twice. Start first searches for an existing main process or its orphans.
//   - Stop succeeds only when no descendant remains.
//   - If the configured command was started manually, that process is adopted as the resource (adopt.go).
//   - Unrelated processes are never signalled.
//   - The daemon's children are reaped.
//
// A start that times out or is cancelled reports the process and leaves it running, because it may be a
// database in a long recovery. The subsequent stop shuts it down cleanly.
//
// # Parameters
//
// The "command" parameter is split into words as a shell would, but no shell runs: blanks separate words,
// '...' takes everything literally, "..." takes everything but \" and \\ literally, a backslash outside of
// quotes takes the next character literally. There are no variables, globs, pipes, redirections or comments.
// The first word is looked up in PATH unless it has a slash.
//
// The "environment" parameter is split in the same way, into words of the form NAME=value. These variables
// are added to PATH, LANG=C, HOME, USER, LOGNAME, SHELL, HOLDFAST_RESOURCE, HOLDFAST_NODE and
// HOLDFAST_PIDFILE. Nothing else is inherited.
//
// The "ready" parameter defines the readiness check: "tcp:HOST:PORT" must accept a connection, "http://..."
// must return 2xx or 3xx, and a path must name either a file modified since the start or a socket that
// accepts a connection. The process must still be alive afterwards. Another local program, such as a
// container engine, may answer the check on the process's behalf. That answer counts only if the program
// began responding after the start and the process has run for two seconds. Without ready, the process must
// survive for [Settle]. Monitors repeat the check at OCF_CHECK_LEVEL 10 and above.
//
// The output goes to NAME.log in the directory given to [Agent.LogTo]. When the file exceeds [MaxLog] bytes,
// its tail is moved to NAME.log.1, also while the process runs, so a verbose program should manage its own
// log. [Agent.Keep] removes the logs of resources that have been deleted.
//
// The command must stay in the foreground. One that daemonizes counts as failed, and the stop that follows
// kills the processes that it left.
package process
