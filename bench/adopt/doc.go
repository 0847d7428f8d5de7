// Adopt moves a cluster of Debian's Pacemaker to Holdfast and back, under a client that fetches a
// page every 10 ms, and fails if a request goes unanswered or a service is disturbed.
//
// Three test hosts run a file system, an address, nginx and a promotable clone, with a ban and
// node attributes. Pacemaker is installed into a copy of this machine's disk.
//
//	sudo go run ./bench/adopt -crm bin/crm
//	sudo go run ./bench/adopt -crm bin/crm -stories interrupted
package main
