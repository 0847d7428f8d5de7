// Package check asks a service whether it serves: by its protocol, a ping or a program.
//
// The same checks watch resources and the servers of a virtual server.
//
//	arguments ──▶ New ──▶ Check ──▶ Run ──▶ Answer ──▶ Health.After ──▶ Health
//
// Checks travel through the configuration and the log as one line of text, which [Text] writes
// and [Parse] reads:
//
//	http path=/health port=8080; exec command="pg_isready -q"
//
// [Check.Run] returns within the check's timeout, whatever the service does, and does nothing
// for which a service would shut this node out. All else in the package is pure.
package check
