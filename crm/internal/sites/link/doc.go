// Package link runs the protocol between two sites: it asks the other site for its report, and writes this site's
// next step to the log. The leader does so once a second. During a switchover, the nodes that learn of it first
// do so too, which is safe because every step is conditional on the ticket's revision.
package link
