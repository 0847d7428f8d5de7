// Adopt tests a live migration from Debian's Pacemaker to Holdfast and back. A client fetches a page every 10
// ms, and the test fails if a request goes unanswered or a service is disturbed.
//
// Three test hosts run a file system, a virtual IP address, nginx and a service with a primary and replicas.
// The configuration also has node attributes and a constraint that bans a resource from a node. Pacemaker is
// installed into a copy of this machine's disk.
//
//	sudo go run ./bench/adopt -crm bin/crm
//	sudo go run ./bench/adopt -crm bin/crm -stories interrupted
package main
