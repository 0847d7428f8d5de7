// Package hosts simulates several hosts on one machine with Linux namespaces, for acceptance tests, for the
// demo, and for users ('crm lab'). It needs root on Linux.
//
// Each host has its own network and PID namespaces and a writable overlay of this machine's root file system.
// It can optionally boot systemd, using systemd-nspawn. The hosts are connected by a virtual switch: a
// separate namespace with one bridge for each network, where nftables rules simulate network failures. A
// client namespace on the same switch is used to test services from outside the cluster.
//
// [Lab.Kill] simulates a power failure by disconnecting a host and then killing all its processes. [Lab.Boot]
// starts the host again with its disk intact, but without its previous addresses or the contents of /run.
// [Lab.Cut] and [Lab.Heal] disconnect and reconnect a host. Fence agents inside the hosts can power off their
// peers through package fencing/hostagent.
//
// Any root process can enter a host ([Inside]). A host cannot modify the real machine: shared interfaces are
// read-only or inaccessible inside it.
//
// An [Observer] inspects every host's kernel state every 10 ms, and a [Probe] sends requests to the service
// from the client. They detect duplicate resources and outages independently of the cluster's log. All hosts
// share one clock.
//
// Nothing is left behind, even if the calling process is killed. Namespaces and mounts exist only in a
// private mount namespace and in file descriptors, loop devices detach automatically, and a cleanup process
// removes processes and cgroups. The machine's own network is never modified.
//
// Usage:
//
//	lab, err := hosts.New(ctx, hosts.Config{Count: 3, WithSystemd: true})
//	defer lab.Close()
//	out, err := lab.Exec(ctx, "n1", "systemctl", "is-system-running")
package hosts
