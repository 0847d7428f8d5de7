// Balance benchmarks the virtual_server load balancer against HAProxy in TCP mode, and measures the cost of
// its health checks.
//
// The client, load balancer and servers run in three temporary network namespaces. Each connection carries
// one byte in each direction. The client alternates between a direct link, a virtual server and HAProxy. The
// kernel charges its work to the sending process, so a balancer's cost is the total CPU time of all processes
// minus the total for the direct link.
//
//	sudo go run ./bench/balance -haproxy /usr/sbin/haproxy
//	sudo go run ./bench/balance -checks
package main
