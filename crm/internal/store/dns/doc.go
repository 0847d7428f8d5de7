// Package dns serves the names of a cluster by DNS, and as JSON over HTTP.
//
// It is authoritative for one domain, refuses all others, and forwards nothing. It answers from this
// node's own copy, one query at a time, so a flood takes at most one processor and nothing of the log.
package dns
