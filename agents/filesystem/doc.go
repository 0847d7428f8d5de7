// Package filesystem mounts and unmounts one file system on this node.
//
//	start   ──▶ what is there already? ──▶ build the mount ──▶ attach it ──▶ look
//	stop    ──▶ unmount ──▶ busy? name the holders ──▶ TERM, KILL ──▶ unmount ──▶ is the device free?
//	monitor ──▶ is this device at that directory, writable? does the disk respond? (deeper: write a file)
//	watch   ──▶ the kernel's mount table changed, or went read-only ──▶ Event
//
// Promises beyond the contract of all agents:
//
//   - a start that was given up attaches nothing later: with the kernel's mount
//     API the file system is built first and attached last, and the deadline is
//     looked at in between;
//   - a stop that says "ok" is certain, also when the mount had gone before: a
//     program that writes on after a lazy unmount, a copy of the mount in a
//     container, a second mount of the device are found, ended as far as they may
//     be, and else named, because the next node must not mount it then;
//   - a device that another resource of the cluster has on this node, under
//     whatever name, is not mounted a second time, and the answer keeps the other
//     nodes from trying. What they have mounted can not be seen from here;
//   - only processes that really use this mount are signalled (by mount id, not
//     by device or path), never process 1, our own process, its ancestors or its
//     group; each is checked again right before its signal;
//   - a system call that hangs (a dead disk, a lost NFS server) holds up nobody
//     but this resource, and Run returns at the deadline all the same.
//
// What was mounted since this boot is noted in [Config.RunDir] until its device is
// free. So a stop knows that there is something to make sure of, also after a
// restart of the daemon, and leaves a device alone that others use.
//
// It never runs fsck, never unmounts lazily, and forks only the mount helpers
// of other file systems than the kernel's own (mount.nfs and the like).
package filesystem
