// Package blockdev implements the disks of the virtual machines in a test cluster ("crm lab").
//
//	QEMU ── NBD over a socket pair ── Export ── Overlay ── cached image
//	                                  (faults)  (snapshots)
//
// Because the lab serves each request itself, it can make any disk fail or hang for one machine,
// and can take a snapshot without stopping the machine. A completed write is never lost: the disks
// behave like storage with a battery-backed cache.
package blockdev
