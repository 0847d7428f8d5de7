// Package nft implements load balancing for the virtual_server agent with nftables and connection tracking.
//
// A virtual server accepts connections on a virtual address and forwards them to backend servers. The node
// that runs it is called the director. Each new connection is hashed to a bucket, called a slot, and each
// slot is assigned to a server.
//
// Each virtual server has one nftables table, "holdfast-NAME", with these contents:
//
//   - The chains "prerouting" and "output" match packets for the virtual address and its ports, and pass them
//     to the chain "choose".
//   - The chain "choose" computes the slot and rewrites the packet's destination to that slot's server.
//   - The chain "postrouting" rewrites source addresses, so that replies reach the client from the virtual
//     address. It recognizes the servers by the sets "servers" and "serverhosts".
//   - The chain "input" rejects packets for which no server is available.
//   - The map "slots" holds the address and port of each slot's server; the map "hosts" holds only addresses.
//     A second range of keys holds the server that each slot had previously, so that a connection opened
//     before a failover still reaches its original server.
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
