// Package pr manages SCSI and NVMe persistent reservations on shared disks: a host that is registered with a
// disk may write to it, and may remove another host's registration.
//
// A host registers by storing a key on the disk. The reservation type is "write exclusive, registrants only",
// so the disk itself rejects writes from any host without a key.
//
// [Open] opens a local disk. Commands use the kernel's reservation ioctls, which handle all paths of a
// multipath device. If the driver lacks those ioctls, SCSI commands are sent directly. The reservation state
// is always read from the disk itself. A [Target] is a disk in memory that obeys the same rules (SPC-4,
// 5.13). The same tests run against a Target and against a disk provided by the kernel's SCSI target.
//
// The effect of a successful command is stored on the disk and survives a power failure. Package
// builtin/reservation decides which registration to remove.
//
// Usage:
//
//	disk, err := pr.Open("/dev/disk/by-id/wwn-0x6001405")
//	defer disk.Close()
//	err = disk.Register(mine)
//	err = disk.Preempt(mine, theirs)
package pr
