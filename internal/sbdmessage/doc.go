// Package sbdmessage decides when a message on SBD disks proves that its target is off.
//
// The package is pure: the contents of the disks and the time are arguments. The fence device in
// fencing/builtin/slots, which lists the accepted proofs, and the simulator both use it.
package sbdmessage
