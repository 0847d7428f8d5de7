// Package vm runs the hosts of a test cluster ("crm lab") as QEMU virtual machines.
//
//	           ┌─ one tap per link ── the switch (package hosts)
//	QEMU ──────┼─ management tap ──── the agent in the machine (package guest)
//	(one for   ├─ NBD sockets ─────── the disks (package blockdev)
//	each boot) └─ QMP socket ──────── pause, panic, and notice of a reset
//
// A power cut kills QEMU, which discards the machine's memory and page cache. A reset, whether by a
// reboot or by the watchdog, starts a new QEMU process.
//
// Nothing outlives the calling process, even if that is killed: QEMU gets SIGKILL, the disks are
// unlinked files, and the namespaces and tap devices exist only as file descriptors.
package vm
