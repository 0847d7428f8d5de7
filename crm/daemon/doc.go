// Package daemon runs one cluster node. It connects the packages that make decisions, which perform no I/O,
// to goroutines, timers, the network and the disk.
//
//	membership ─ log ─▶ machine (state) ─▶ executor   runs what is ordered here
//	     │                    │       └──▶ fenceloop  fences, unfences, takes over
//	     └─ view ─▶ controller loop ◀─┘               decides, while this node leads
//	                    API ◀─ state, view, decision ─▶ shell, commands, other nodes
//
// Each loop only executes the effects that such a package returns. A daemon crash loses nothing that was
// acknowledged: orders and results are in the replicated log, and resources keep running until the next
// daemon adopts them.
package daemon
