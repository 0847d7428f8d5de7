// Balance measures the agent virtual_server beside HAProxy in TCP mode, and what its checks cost.
//
// A client, a director and the servers are three network namespaces that end with the program. Each
// connection carries one byte in each direction. The client reaches the server in turns over a link
// of its own, through a virtual server, and through HAProxy. The kernel balances in the time of the
// process that sends, so a balancer's cost is the processor time of all processes less that of the
// direct link.
//
//	sudo go run ./bench/balance -haproxy /usr/sbin/haproxy
//	sudo go run ./bench/balance -checks
package main
