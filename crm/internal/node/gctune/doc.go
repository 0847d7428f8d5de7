// Package gctune sets how far a daemon's heap may grow between two runs of Go's garbage collector.
//
// A collection takes time proportional to the live heap, and a large change produces garbage proportional to
// the cluster's size. With fixed heap headroom, the total cost would be quadratic in that size. A busy daemon
// therefore gets headroom that grows with the number of cluster resources.
package gctune
