// Package check implements health checks, which test a service through its protocol, with a ping or by
// running a program.
//
// The same checks monitor cluster resources and the backend servers of load balancers.
//
// [New] builds a [Check] from its arguments, and [Check.Run] tests the service once. [Health.After]
// accumulates the results, so that a service is considered failed or recovered only after a set number of
// consecutive results agree.
//
// Checks are stored in the configuration and the log as one line of text, which [Text] writes and [Parse]
// reads:
//
//	http path=/health port=8080; exec command="pg_isready -q"
//
// [Check.Run] always returns within the check's timeout. The code that parses checks and accumulates results
// performs no I/O.
//
// Some servers ban clients that repeatedly abandon connections. MySQL, for example, rejects a host after
// max_connect_errors interrupted handshakes. The MySQL check therefore completes its handshake, in the
// background if the check has timed out.
package check
