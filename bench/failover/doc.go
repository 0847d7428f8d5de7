// Failover benchmarks database downtime during failover under several cluster managers.
//
// It creates three test hosts on this machine (crm/hosts), running one manager: Holdfast, Pacemaker, Patroni,
// Sentinel or Group Replication. A client outside of them writes a row every few milliseconds. After a
// planned switchover, the new primary's host loses power. For Redis, the server process is also killed
// between those steps. The longest time between two confirmed rows is the outage. The managers take turns,
// one at a time, each with new hosts.
//
// The other managers come from Debian packages. Missing packages are installed into a private, temporary copy
// of this machine's disk.
//
//	sudo go run ./bench/failover -crm bin/crm -rounds 5
//	sudo go run ./bench/failover -crm bin/crm -rounds 1 -setups holdfast,patroni
package main
