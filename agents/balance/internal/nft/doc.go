// Package nft implements load balancing for the virtual_server agent with nftables and connection tracking.
//
// Each virtual server has one inet table, "holdfast-NAME", with the following chains, maps and sets. A slot
// is a hash bucket, and the director is the node that runs the load balancer.
//
//	prerouting, output   packets for the virtual address and its ports jump to choose
//	choose               dnat to the server in the slot that the client's hash picks
//	postrouting          rewrite source addresses, so that replies reach the client from the virtual address
//	input                reject packets for which no server is available
//	slots, hosts         maps from slot to address and port, or to an address alone; higher keys
//	                     name the former server of a slot, for connections of an earlier director
//	servers, serverhosts sets of all servers, for postrouting
//
// After a failover, the first packet that the new director sees of a connection may come from the server. The
// client would answer it with a reset, so postrouting gives it the virtual address as its source. With
// masquerading, postrouting rewrites the client's address instead.
//
// NAT rules see only the first packet of a connection, and connection tracking translates the rest. So no
// change of the table affects an established connection. Flushing the ruleset would stop that translation, so
// a second table, which survives a flush, keeps it active; see [Kernel.Guard].
//
// Other programs' tables are never changed. [Kernel.Ruleset] reads them, and [Ruleset.Trace] tells what they
// would do with a packet.
package nft
