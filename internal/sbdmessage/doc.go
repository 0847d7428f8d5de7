// Package sbdmessage decides when a fencing message written to shared disks (SBD) proves that the target node
// is off.
//
// The package performs no I/O: the contents of the disks and the time are arguments. The fence device in
// fencing/builtin/slots, which lists the accepted proofs, and the simulator both use it.
package sbdmessage
