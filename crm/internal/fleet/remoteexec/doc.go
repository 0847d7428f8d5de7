// Package remoteexec is what somebody asks of some nodes just once: to run a command, to take a file, or to give one.
//
//	crm ─▶ the daemon that is asked: audit ─▶ each node's Host: journal ─▶ do it ─▶ Progress … Outcome
//
// Nothing of an errand is replicated but its line in the audit, so it needs no majority and ends with its connection.
//
// Invariants:
//
//   - A node does an errand at most once. If the connection breaks, the outcome is Unknown.
//   - The node's journal says who has asked before anything is done.
//   - When a command's outcome is told, none of its processes is left, or the outcome says so.
//   - A file is the old or the new one, and the new one has the checksum that the sender has named.
package remoteexec
