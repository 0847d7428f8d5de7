// Package hosts simulates several hosts on one machine with Linux namespaces, for acceptance tests, for the
// demo, and for users ('crm lab'). It needs root on Linux.
//
//	       switch namespace: one bridge per link, nftables for cuts
//	      ┌───────┬───────┬───────┬────────┐
//	    [n1]    [n2]    [n3]   [client]    │ veth pairs
//	      │       │       │        └ probes the service from outside
//	each: network namespace, PID namespace, overlay of this machine's root,
//	      and, if asked for, a booted systemd of its own (systemd-nspawn)
//
// A host can be powered off abruptly ([Lab.Kill]: its switch ports go down, then its init dies, and all its
// processes with it), booted again ([Lab.Boot]: disk as it was, memory, /run and addresses gone),
// disconnected and reconnected ([Lab.Cut], [Lab.Heal]). A [Lab] is a power switch for fencing/hostagent, so
// fence agents inside the hosts can kill their peers.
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
