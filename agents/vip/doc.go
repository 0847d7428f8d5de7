// Package vip holds a virtual address on this node: one IPv4 or IPv6 address
// that moves from machine to machine with the service behind it.
//
// Everything goes through netlink and packet sockets; nothing is forked, so a
// start takes as long as the search for a rival takes: 0.15 s, a third of that where another
// node of the cluster has let go of the address a moment ago, and nothing where the cluster
// has stopped it this very moment. A stop takes less than a millisecond, or some
// tens of them with a virtual MAC.
//
//	start   ──▶ place it ──▶ does anybody answer for it? ──▶ add ──▶ routes, rules ──▶ announce ×7
//	monitor ──▶ is it in the kernel's table, on that interface, with a carrier?
//	stop    ──▶ end the announcements ──▶ delete ──▶ look
//	watch   ──▶ RTM_DELADDR ──▶ put it back at once, announce, tell
//
// Promises beyond the contract of all agents:
//
//   - a duplicate is refused before the address is added, and named by its MAC;
//   - an address that somebody else removes (a restarted network manager, an
//     "ip addr flush") is back within milliseconds while it is watched; after
//     three times in a minute the cluster decides instead;
//   - when the node's own address is added after it, that becomes the source address again;
//   - a stop is never undone by such a repair: both hold the address's lock, and
//     a repair looks first whether the address is still wanted;
//   - no announcement leaves this node after the stop began;
//   - no start makes another node of the cluster unreachable, or leads to it over another
//     interface: what the address's network would do to the routes is looked at first.
//
// An address may have a virtual MAC, routes and rules, and be in a named network namespace. A
// start that cannot have all of them leaves none. The kernel is their only record, so a new daemon
// finds and removes them.
//
// It never changes the host's own routes, other addresses or link states. It does set
// promote_secondaries on the interface (systemd's default anyway), because
// without it the kernel removes all other addresses of a subnet along with the
// oldest one. Below a virtual MAC it sets arp_ignore and arp_announce until the stop.
package vip
