// Package refusals keeps a local audit record of the API requests that a node has denied.
//
// Anyone who can reach the daemon can cause a denial, even without quorum, so denials are not written to the
// replicated log or the cluster history. A [Book] stores them with rate and size limits. Repeated denials
// increment a counter, and a full Book drops the oldest record of the caller with the most records.
package refusals
