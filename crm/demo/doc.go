// Package demo implements "crm demo", which demonstrates a failover in a three-node cluster on one machine,
// in one command and without privileges.
//
//	crm demo ─┬─ n1: crm agent  127.x.y.1 ─┐
//	          ├─ n2: crm agent  127.x.y.2 ─┼─ real sockets, logs, certificates
//	          ├─ n3: crm agent  127.x.y.3 ─┘
//	          ├─ fence device: kills a node's processes, starts them again
//	          └─ client: asks the service each 10 ms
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
