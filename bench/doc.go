// Bench compares the speed of Holdfast's policy engine with Pacemaker's scheduler.
//
// It generates clusters of several shapes, states and sizes, writes each in Pacemaker's XML format (CIB), and
// runs "crm simulate" and, where it is installed, "crm_simulate" on the same file, one after the other. It
// reports CPU time (user and system) and peak memory, which are insensitive to other load on the machine. It
// also measures policy.Decide with the state in memory. "make bench" runs it.
//
//	go run ./bench -crm bin/crm -quick
//	go run ./bench -crm bin/crm -shapes clone -sizes 16x1000,100x500 -o json
package main
