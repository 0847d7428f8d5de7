// Package ops carries out what people ask of a cluster, whichever way the request has come.
//
// Each request is a method of [Request]. One that changes something builds a [Change] and hands it to
// [Request.Submit], the only way in:
//
//	preview ──▶ judge ⇄ ask the nodes ──▶ accepted ──▶ probe, prepare ──▶ propose
//
// Invariant: nothing has an effect before the rules have accepted it.
package ops
