//go:build !linux

package wire

import (
	"net/netip"
)

// probes is empty: only on Linux are the kernels of peers asked.
type probes struct{}

func (*probes) close() {}

func firewallRejects(netip.Addr, netip.AddrPort) bool { return false }
