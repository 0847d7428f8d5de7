// Package refusals keeps the requests that one node has refused.
//
// Anybody who reaches the daemon can cause a refusal, also without quorum, so refusals stay out
// of the replicated log and of the history. A [Book] is bounded in rate and size: what repeats
// is counted, and where it is full, whoever has the most records loses their oldest.
package refusals
