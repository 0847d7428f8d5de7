// Package lock has 'crm lock', which runs a command under a guarded lock, and lists locks.
package lock
