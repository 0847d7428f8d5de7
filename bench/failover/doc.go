// Failover measures how long a database is away under several cluster managers.
//
// Three hosts are made of this machine (crm/hosts), with one manager on them:
// Holdfast, Pacemaker, Patroni, Sentinel or Group Replication. A client outside of them writes a row every few
// milliseconds. The primary is moved as planned, and then the next one's host loses its
// power. For Redis, a killed process comes in between.
// The longest time between two confirmed rows is the outage. The managers take
// turns, one at a time, each with new hosts.
//
// What the managers are is Debian's: packages that are not here are installed into a
// copy of this machine's disk that only this program sees, which ends with it.
//
//	sudo go run ./bench/failover -crm bin/crm -rounds 5
//	sudo go run ./bench/failover -crm bin/crm -rounds 1 -setups holdfast,patroni
package main
