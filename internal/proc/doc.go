// Package proc reads process information from /proc, and finds and kills the processes that belong to a
// cluster resource or a lock holder.
package proc
