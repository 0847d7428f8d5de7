// Package dns provides service discovery for a cluster over DNS, and as JSON over HTTP.
//
// It is authoritative for one domain, refuses all others, and forwards nothing. It answers from this node's
// copy of the state, one query at a time, so a flood of queries uses at most one CPU and puts no load on the
// replicated log.
package dns
