// Package lock implements "crm lock", which runs a command while holding a cluster-wide lock, and lists
// locks. A lock is released only after the command's processes have exited or its node is confirmed off.
package lock
