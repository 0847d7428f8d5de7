// Package nft balances with nftables and connection tracking.
//
// A virtual server has one table of the family inet, "holdfast-NAME":
//
//	prerouting, output   packets for the virtual address and its ports jump to choose
//	choose               dnat to the server in the slot that the client's hash picks
//	postrouting          masquerade, or the rule for servers that speak first to a new director
//	input                refuse what found no server
//	slots, hosts         maps from slot to address and port, or to an address alone; higher keys
//	                     name the former server of a slot, for connections of an earlier director
//	servers, serverhosts sets of all servers, for postrouting
//
// NAT rules see only the first packet of a connection, and connection tracking translates the rest.
// So no change of the table affects an established connection. A second table keeps that true when
// somebody flushes the ruleset; see [Kernel.Guard].
//
// Tables of others are never changed. [Kernel.Ruleset] reads them, and [Ruleset.Trace] tells what they would do
// with a packet.
package nft
