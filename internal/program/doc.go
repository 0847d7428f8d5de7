// Package program runs child processes: it splits a command line, looks up the account, applies the limits and the
// priority of a systemd service instead of the daemon's, bounds the output, and kills the process group at a deadline.
package program
