// Package slots is a fence device that uses messages on shared disks (SBD). Each node polls its own disk
// area, called a slot. The target either reads the message and resets itself, or cannot read the disks and is
// reset by its watchdog.
//
// Writing the message does not prove that the target is off. [Device] relies on the status that the target
// writes to its slot, and reports it as off in these cases:
//
//   - The target wrote "ending" to announce that it is resetting itself, and its watchdog has since expired
//     (about 8 s).
//   - The slot still showed "watched", meaning that the target polls it, after the message reached a majority
//     of the disks. Since then, enough time has passed for the target to read it or be reset (2.2 times the
//     watchdog timeout).
//   - A newer boot of the target writes to the slot.
//
// The device refuses a target that is not watching its slot, or is watching it from a different boot than the
// one to fence. It never reports "off" while the slot is still changing.
//
// [sbdmessage.Delivery] implements these rules.
package slots
