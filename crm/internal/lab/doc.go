// Package lab implements "crm lab", which runs a test cluster on one machine so that users can rehearse
// configurations, upgrades and failures.
//
//	crm lab up ──starts──▶ keeper: package hosts, the fence device
//	                         ▲ /run/holdfast-lab/NAME/socket
//	crm lab kill, cut, … ────┘
//	crm lab exec, copy ──▶ the host itself, entered by its process 1
//	crm lab probe ───────▶ the service, asked from the client's network
//
// The keeper is a background process that runs until 'crm lab down'. It controls the hosts' power and
// network. Commands that only work inside a host enter it directly.
//
// With --vm, the hosts are QEMU virtual machines (package vm) on the same switch, and commands
// reach them through an agent (package guest). The keeper also runs the observer of package records.
//
// The hosts disappear when the keeper exits (see package hosts). Only a directory in /run and the cgroups
// need explicit removal, after which nothing of the lab remains. The keeper holds a lock while it runs, so
// [Down] can recognize and remove the remains of a crashed lab.
//
// A lab never touches the machine's own network, mounts, units or configuration.
package lab
