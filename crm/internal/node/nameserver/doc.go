// Package nameserver detects DNS outages on the local node, so that failed resource starts can be attributed
// to them.
//
// Many resources resolve names when they start, and their exit codes do not reveal that DNS was the cause of
// a failure. This package therefore queries the name servers directly, but only during a slow start, after a
// failed start, and then until they respond again.
//
//	span := watch.Begin() // call before starting a resource
//	span.Missed(ctx)      // after a failed start, reports whether DNS was down during it
//	watch.Await(ctx)      // blocks until a name server responds again
//
// It queries only the NS records of the root zone, never a user's host name.
package nameserver
