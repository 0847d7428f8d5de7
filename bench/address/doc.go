// Address benchmarks the downtime of a virtual IP address during failover, under Holdfast and under
// keepalived.
//
// It creates three test hosts on this machine (crm/hosts), each running a web server and the manager under
// test. A client outside of them opens a connection to the address every 10 ms. Each round has three steps: a
// planned move of the address, a stop of the manager on the host that now has the address, and a power cut of
// the host that has it next. The longest time between two answers is the outage. The managers are measured
// alternately, each on newly created hosts. In every other round the host that loses its power is Holdfast's
// leader.
//
// Debian's keepalived packages are unpacked into a temporary directory and copied into the hosts; nothing is
// installed on this machine.
//
//	sudo go run ./bench/address -crm bin/crm -rounds 20
//	sudo go run ./bench/address -crm bin/crm -rounds 1 -setups keepalived,holdfast
package main
