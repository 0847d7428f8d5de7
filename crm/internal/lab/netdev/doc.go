// Package netdev provides the network plumbing between a lab and its virtual machines: private
// network namespaces, tap devices, and relays that carry connections from one namespace to another.
//
// Nothing that it creates has a name on this machine. A namespace or a tap device exists only as
// long as its file descriptor is open.
package netdev
