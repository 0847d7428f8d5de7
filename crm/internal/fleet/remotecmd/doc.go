// Package remotecmd implements the crm commands that run programs and copy files on many nodes.
//
// Each command sends one request to the daemon and groups nodes with identical output. All remote output must
// pass through the function visible, which makes it safe for a terminal.
package remotecmd
