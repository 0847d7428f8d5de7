// Package jobstate is the jobs and their runs, as a part of the replicated state.
//
//	firing, after, by hand ─▶ waiting ─▶ active ─▶ record
//	submitted ──────────────▶
//
// A run has one part, or one for each shard or node. A part has attempts, one after the other.
//
// Invariants:
//
//  1. A nominal time has one record, whoever has led meanwhile: a firing names the one before it.
//  2. No attempt begins while an earlier one of its part may still run. That one was reported over, or
//     its boot has ended. Only on-lost = "start" gives an attempt up without that.
//  3. A run that was accepted ends with a record.
//  4. What is removed from the configuration finishes.
//
// A [Book] is immutable. An [Edit] copies what it changes.
package jobstate
