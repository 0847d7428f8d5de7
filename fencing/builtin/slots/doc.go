// Package slots fences by messages on shared disks (SBD): the target reads its
// message and ends itself, or cannot read and is reset by its watchdog.
//
// The message proves nothing; what counts is what the target writes into its slot. [Device]
// says that a node is off when
//
//	it said "ending", and its watchdog has run out since;   about 8 s
//	or its slot said "watched" after the message was on a   2.2 times the watchdog's
//	majority of the disks, and the time is over within      timeout
//	which it was read, or the watchdog has fired;
//	or a newer boot of it writes into the slot.
//
// It refuses a target that is not watched, or whose watcher is of another boot
// than the one to fence, and never says "off" while the slot still changes.
//
// [sbdmessage.Delivery] makes that decision.
package slots
