// Package proc reads what the kernel says of processes, in /proc, and finds and ends those of a resource or a lock.
package proc
