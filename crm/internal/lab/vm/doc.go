// Package vm runs the hosts of a test cluster ("crm lab") as QEMU virtual machines.
//
// Each running machine is one QEMU process, which is connected to the lab in four ways:
//
//   - A tap device for each cluster network leads to the virtual switch of package hosts.
//   - Another tap device carries commands to the agent inside the machine (package guest).
//   - Network Block Device sockets provide the disks (package blockdev).
//   - QEMU's control socket (QMP) lets the lab pause the machine, cause a kernel panic and detect a reset.
//
// A power cut kills QEMU, which discards the machine's memory and page cache. A reset, whether by a
// reboot or by the watchdog, starts a new QEMU process.
//
// Nothing outlives the calling process, even if that is killed: QEMU gets SIGKILL, the disks are
// unlinked files, and the namespaces and tap devices exist only as file descriptors.
package vm
