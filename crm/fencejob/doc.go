// Package fencejob says what the log's fencings mean for a node: which of them
// it has to carry out, by which devices, and when one is over.
//
// It is pure: configuration and state in, answers out. The fencing loop
// (crm/internal/node/fenceloop) acts on the answers.
package fencejob
