// Package lab gives users a cluster of whole machines on their own machine, to try
// a configuration, an upgrade or a failure before production meets it.
//
//	crm lab up ──starts──▶ keeper: package hosts, the fence device
//	                         ▲ /run/holdfast-lab/NAME/socket
//	crm lab kill, cut, … ────┘
//	crm lab exec, copy ──▶ the host itself, entered by its process 1
//	crm lab probe ───────▶ the service, asked from the client's network
//
// The keeper is a process in the background that lives until 'crm lab down'. It does what
// changes the machines; commands that only work in them enter them directly.
//
// With --vm, the hosts are QEMU virtual machines (package vm) on the same switch, and commands
// reach them through an agent (package guest). The keeper also runs the observer of package records.
//
// It promises to leave nothing behind. What the keeper makes vanishes with it (see
// package hosts); what has a name is a folder in /run, and cgroups. Whether a lab
// lives is told by a lock that its keeper holds: what is there without the lock was
// left by a crash, and [Down] removes it.
//
// It never touches the machine's own network, mounts, units or configuration.
package lab
