// Package ops executes administrators' requests to the cluster, independently of the transport that delivered
// them.
//
// Each operation is a method of [Request]. Every operation that modifies the cluster builds a [Change] and
// passes it to [Request.Submit], which runs these steps:
//
//	preview ──▶ check rules ⇄ query nodes ──▶ accepted ──▶ probe, prepare ──▶ propose
//
// A change has no effect until the safety rules (package rules) have accepted it.
package ops
