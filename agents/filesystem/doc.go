// Package filesystem is the resource agent that mounts and unmounts a file system on the local node.
//
// The agent implements these operations:
//
//   - Start mounts the file system unless it is already mounted, and verifies the result.
//   - Stop unmounts it. If the mount is busy, the agent sends SIGTERM and then SIGKILL to the processes that
//     use it, and tries again. Finally it verifies that the device is no longer in use.
//   - Monitor checks that the right device is mounted and writable, and that the disk responds. At a higher
//     check level it also writes a file.
//   - Watch sends an event when the mount table changes or the file system becomes read-only.
//
// In addition to the guarantees of all agents:
//
//   - A start that timed out or was cancelled never attaches the mount later. With the kernel's mount API,
//     the agent prepares the file system, checks the deadline, and only then attaches it.
//   - A successful stop means that another node can safely mount the device, even if the mount had already
//     disappeared. The agent looks for writers that survived a lazy unmount, copies of the mount in
//     containers, and other mounts of the device. It removes them where permitted, and reports them
//     otherwise.
//   - If another cluster resource already uses the device on this node, under any name, the start fails. Its
//     result code tells the cluster not to try other nodes either. The agent cannot see other nodes' mounts.
//   - Only processes that use this mount, identified by mount ID, are signalled, and each is rechecked just
//     before the signal. Process 1 and the daemon, its ancestors and its process group are never signalled.
//   - A system call that hangs on a dead disk or NFS server delays only this resource, and Run still returns
//     at the deadline.
//
// Each mount is recorded in [Config.RunDir] until its device is free. Even after a daemon restart, a stop
// therefore knows which device to verify, and does not touch a device that only others have mounted.
//
// The agent never runs fsck or unmounts lazily. The only programs it runs are mount helpers such as
// mount.nfs.
package filesystem
