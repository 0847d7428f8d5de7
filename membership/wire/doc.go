// Package wire is the network transport between cluster nodes, over one or more redundant networks (links).
// One port carries datagrams on every link, ordered messages on any working link, and connections for other
// protocols.
//
// Datagrams, which carry heartbeats, use UDP. All other traffic uses TLS 1.3 over TCP, and is distinguished
// by the negotiated application protocol (ALPN):
//
//   - "holdfast-peer/1" carries messages between members, on one stream in each direction.
//   - "holdfast-join/1" is used by machines that join the cluster; see package identity.
//   - Connections for other protocols, such as "http/1.1", are passed to [Net.Listener].
//
// [Listen] binds a TCP listener and a UDP socket to this node's own address on each link and sends from them,
// so a packet of link 1 never travels on link 0. [Net.SetPeers] says which peers may talk; it takes effect
// immediately, even on open connections. No traffic is exchanged with anyone else. The exception is clients
// that are not nodes: [Net.HandleVisitors] accepts their connections, under separate limits.
//
// Messages are delivered at most once, in order while a stream lives, and dropped when the peer is
// unreachable or the queue overflows; Raft retransmits them. A stream uses the first working link in the
// order set by [Net.Prefer]. If that link stalls, the stream switches to another within a second, and returns
// to the preferred link when it recovers. If a peer's datagrams arrive but connections to it fail, the peer
// is asked to open the connection from its side (callback.go).
//
// Datagrams are sealed with AES-256-GCM under a key that belongs to one pair of
// nodes, one direction and one run of the sending daemon (datagram.go). Forged,
// replayed, truncated and foreign ones are dropped, counted, and named in a
// rate-limited log line.
//
// The package does not decide which nodes are members or alive, resolve names, or store messages for
// unreachable peers.
package wire
