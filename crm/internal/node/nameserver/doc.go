// Package nameserver detects DNS outages on the local node, so that failed resource starts can be attributed
// to them.
//
// Many resources resolve names when they start, and their exit codes do not reveal that DNS was the cause of
// a failure. This package therefore queries the name servers directly, but only during a slow start, after a
// failed start, and then until they respond again.
//
//	span := watch.Begin()     a start begins
//	span.Missed(ctx)          it has failed: did no server answer meanwhile?
//	watch.Await(ctx)          until one answers again
//
// It queries only the NS records of the root zone, never a user's host name.
package nameserver
