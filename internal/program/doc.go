// Package program prepares the programs that Holdfast runs for its users: it splits a command
// line, looks up the account, and starts the program with the limits and the priority of a
// systemd service instead of the daemon's.
package program
