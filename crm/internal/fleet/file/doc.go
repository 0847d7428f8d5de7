// Package file defines the configuration's file block, which distributes a file to the nodes, and the steps
// that install such files. It performs no I/O itself.
//
// Files that belong together, such as the configuration files of one service, form a set ([Sets]). [Sync]
// checks, installs and restores a set as a unit. Some changes reload or restart a service, or run a command.
// These are applied by a rollout, which updates one node at a time, so each node waits for its turn.
package file
