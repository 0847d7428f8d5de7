// Package fencejob determines which fencing requests in the cluster state a node must execute, which devices
// to use, and when a request is complete.
//
// It computes this from the configuration and state, and performs no I/O. Package crm/internal/node/fenceloop
// acts on the results.
package fencejob
