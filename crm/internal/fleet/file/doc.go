// Package file defines the configuration's file block, which distributes a file to the nodes, and the steps
// that install such files. It performs no I/O itself.
//
// Files that belong together form a set ([Sets]). [Sync] checks, installs and restores a set as a unit. A
// change that reloads or restarts a service, or runs a command, waits until a rollout, which updates one node
// at a time, reaches the node.
package file
