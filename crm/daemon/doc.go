// Package daemon runs one node. It connects the pure packages to goroutines,
// timers, the network and the disk.
//
//	membership ─ log ─▶ machine (state) ─▶ executor   runs what is ordered here
//	     │                    │       └──▶ fenceloop  fences, unfences, takes over
//	     └─ view ─▶ controller loop ◀─┘               decides, while this node leads
//	                    API ◀─ state, view, decision ─▶ shell, commands, other nodes
//
// Each loop is thin: it takes what a pure package says and carries it out. A
// crash of the process loses nothing that was acknowledged: orders and
// results live in the log, resources live in the host, and the next daemon
// adopts them.
package daemon
