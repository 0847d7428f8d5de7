// Package demo implements "crm demo", which demonstrates a failover in a three-node cluster on one machine,
// in one command and without privileges.
//
// The nodes n1, n2 and n3 each run a real daemon on a separate loopback address. A client sends a request to
// the cluster's service every 10 ms to measure the outage.
//
// The nodes are processes of the same program in a temporary directory. The service is a tiny web server
// ([Serve]) at one loopback address, run by the agent "process". The fence agent, fence_hosts, is the same
// binary run under another name. To fence a node, it asks the demo to kill that node's daemon and every
// process that the daemon started. A killed node that is started again has lost its run-time directory, as a
// rebooted machine has.
//
// With the Hosts option, which requires root, the nodes are isolated hosts from package hosts and the service
// has a real virtual IP address.
//
// Run succeeds only if every step of the scenario completes. A cleanup process stops everything even if the
// demo is killed. After a failure, the log directory is kept and its path is printed.
package demo
