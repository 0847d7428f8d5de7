// Scale measures how the traffic and CPU time of a cluster grow with its number of nodes.
//
// For each size it forms a cluster of real daemons on the loopback interface, with fencing disabled and the logs
// in memory. It reads the Prometheus counters of all daemons before and after each step, and subtracts the idle
// cost from the steps after the idle one. Entries are commands proposed to the log. Messages and bytes are the
// payload of the log's streams. The benchmark fails if a command fails on any node, or if there is an election or
// a suspect or lost node after the cluster has formed. It needs root; "make scale" runs it.
//
//	go run ./bench/scale -crm bin/crm -sizes 8,16,32
package main
