// Package check implements health checks, which test a service through its protocol, with a ping or by
// running a program.
//
// The same checks monitor cluster resources and the backend servers of load balancers.
//
//	arguments ──▶ New ──▶ Check ──▶ Run ──▶ Answer ──▶ Health.After ──▶ Health
//
// Checks are stored in the configuration and the log as one line of text, which [Text] writes and [Parse]
// reads:
//
//	http path=/health port=8080; exec command="pg_isready -q"
//
// [Check.Run] always returns within the check's timeout, and avoids behaviour that would make a service block
// this node. The rest of the package performs no I/O.
package check
