// Package gctune sets how far a daemon's heap may grow between two runs of Go's garbage collector.
//
// A run takes time in proportion to the live heap, and a large change makes garbage in proportion to the cluster.
// With a fixed room between two runs, their cost would grow with the square of the cluster's size. So a busy
// daemon may fill a budget that grows with its resources.
package gctune
