// Package inquiry lets validation code query cluster nodes without performing I/O itself.
//
// A function looks up each query in [Answers]. A query that has no result yet is recorded as pending and
// treated as unanswered. The caller sends all pending queries concurrently and reruns the function, until
// none remain. A slow node therefore costs one timeout instead of one per query.
package inquiry
