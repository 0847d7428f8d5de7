// Package nft implements load balancing for the virtual_server agent with nftables and connection tracking.
//
// Each virtual server has one inet table, "holdfast-NAME", with the following chains, maps and sets. A slot
// is a hash bucket, and the director is the node that runs the load balancer.
//
//	prerouting, output   packets for the virtual address and its ports jump to choose
//	choose               dnat to the server in the slot that the client's hash picks
//	postrouting          masquerade, or the rule for servers that speak first to a new director
//	input                reject packets for which no server is available
//	slots, hosts         maps from slot to address and port, or to an address alone; higher keys
//	                     name the former server of a slot, for connections of an earlier director
//	servers, serverhosts sets of all servers, for postrouting
//
// NAT rules see only the first packet of a connection, and connection tracking translates the rest.
// So no change of the table affects an established connection. A second table keeps that true when
// somebody flushes the ruleset; see [Kernel.Guard].
//
// Other programs' tables are never changed. [Kernel.Ruleset] reads them, and [Ruleset.Trace] tells what they
// would do with a packet.
package nft
