// Package collect measures a machine: processors, memory, pressure, disks, interfaces, and the resources that run on it.
//
// Counters become rates on the monotonic clock. A counter that is new, has fallen or was absent the last time gives
// a gap, so a wrap, a reboot or a new interface never gives a spike. What can not be read is a gap too.
//
// In a container /proc tells of the host. There the node is the root of its own cgroups, with their limits.
//
// A call that touches a file system can hang, so it is made aside: it costs one measurement a second of waiting, and
// is not made again until it has returned. Network and cluster file systems are never touched, since a call that hangs
// in one would keep it from being unmounted.
package collect
