// Package collect samples a machine's metrics: CPU, memory, pressure stalls, disks, network interfaces and
// the usage of each cluster resource.
//
// Counters are converted to rates using the monotonic clock. A counter that is new, has decreased or was
// missing from the previous sample produces a gap, so a wraparound, reboot or new interface never causes a
// spike. An unreadable value also produces a gap.
//
// In a container, /proc describes the host, so the usage and limits of the container's root cgroup are used
// instead.
//
// File system calls can hang, so they run in the background. A hung call delays one sample by a second, and
// is not repeated until it returns. Network and cluster file systems are never accessed, because a hung call
// would prevent unmounting them.
package collect
