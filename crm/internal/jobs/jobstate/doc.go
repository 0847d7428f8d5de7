// Package jobstate holds scheduled and one-off jobs, and their runs, as part of the replicated cluster state.
//
// A run is triggered by a schedule, by another job or manually, or is submitted as a one-off job. It waits,
// becomes active, and finally leaves a record of its result.
//
// A run is divided into parts: a single part for an ordinary job, or one for each shard or node of a parallel
// job. One execution of a part is called an attempt, and a retry is a new attempt.
//
// Invariants:
//
//  1. Each scheduled time produces one record, even across leader changes. The log entry that triggers a run
//     refers to the previous trigger, so a duplicate is recognized.
//  2. An attempt begins only after the part's previous attempt has been reported as finished, or its node is
//     known to have gone down. Only on-lost = "start" waives this rule.
//  3. Every accepted run produces a record.
//  4. A run finishes even if its job is removed from the configuration.
//
// A [Book] holds all jobs and is immutable. An [Edit] produces a new Book by copy-on-write.
package jobstate
