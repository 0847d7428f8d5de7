// Package rivals has the names that the daemon and the vip agent share for addresses that may have a second holder.
package rivals

// Probe is an action that sends one ARP or neighbour discovery probe. The result is "ok" if another machine answers,
// "not running" if none does, and "unsupported" if the network cannot tell.
const Probe = "find-rival"

// Yield is set to "true" in the Meta of a start that skips duplicate address detection, because a holder without quorum
// releases the address only once this node answers for it.
const Yield = "rivals-yield"
