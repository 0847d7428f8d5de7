// Address measures how long a service address is away, under Holdfast and under keepalived.
//
// Three hosts are made of this machine (crm/hosts), with one of the two on them and a web server
// on each. A client outside of them opens a connection to the address every 10 ms. The address
// is moved as planned, then the manager of its next holder is stopped, and then a holder loses its
// power. The longest time between two answers is the outage. The setups take turns, each with
// new hosts. In every other round the host that loses its power is Holdfast's leader.
//
// keepalived is Debian's. Its packages are unpacked into a temporary folder and copied into the
// hosts; nothing is installed on this machine.
//
//	sudo go run ./bench/address -crm bin/crm -rounds 20
//	sudo go run ./bench/address -crm bin/crm -rounds 1 -setups keepalived,holdfast
package main
