// Package share divides the store's limited resources among their holders.
//
// One rule applies to bytes, leases, watches, queued requests, sessions and connections: a holder
// may use 90% of the amount that the other holders leave free. A single application can therefore
// use most of a limit without any configuration, but a runaway application leaves room for the
// others. The cluster itself may exceed a limit by 10%.
package share
