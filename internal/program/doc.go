// Package program prepares the programs that Holdfast runs for its users: it splits a command
// line, looks up the account, and takes the daemon's privileges of scheduling from the child.
package program
