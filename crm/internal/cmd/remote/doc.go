// Package remote has the commands that run programs and copy files on many nodes.
//
// Each gives one errand to the daemon, and shows nodes with equal answers together. What a node has printed
// reaches the terminal only through visible.
package remote
