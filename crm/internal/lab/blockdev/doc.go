// Package blockdev implements the disks of the virtual machines in a test cluster ("crm lab").
//
// QEMU accesses each disk through the Network Block Device (NBD) protocol. An [Export] serves the requests
// and injects faults. An [Overlay] stores the writes on top of a cached base image, and supports snapshots.
//
// Because the lab serves each request itself, it can make any disk fail or hang for one machine,
// and can take a snapshot without stopping the machine. A completed write is never lost: the disks
// behave like storage with a battery-backed cache.
package blockdev
