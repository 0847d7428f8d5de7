// Package lab implements "crm lab", which runs a test cluster on one machine so that users can rehearse
// configurations, upgrades and failures.
//
// "crm lab up" starts a background process, called the keeper, that runs until "crm lab down". The keeper
// creates the simulated hosts with package hosts, controls their power and network, and acts as the cluster's
// fence device.
//
// Commands that inject faults, such as "crm lab kill" and "crm lab cut", send requests to the keeper at
// /run/holdfast-lab/NAME/socket. "crm lab exec" and "crm lab copy" access a host directly, by joining the
// namespaces of its init process. "crm lab probe" connects to a service from outside the hosts, as a client
// would.
//
// With --vm, the hosts are QEMU virtual machines (package vm) on the lab's virtual network, and commands
// reach them through an agent (package guest). The keeper also uses package records to detect lost writes and
// services that run twice.
//
// The hosts disappear when the keeper exits (see package hosts). Only a directory in /run and the cgroups
// need explicit removal, after which nothing of the lab remains. The keeper holds a lock while it runs, so
// [Down] can recognize and remove the remains of a crashed lab.
//
// A lab never touches the machine's own network, mounts, units or configuration.
package lab
