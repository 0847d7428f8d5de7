package nft

import (
	"encoding/binary"
	"math/bits"
	"net/netip"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// displaced reports whether the slot of a connection names another server now. A new director would
// pass it to that one, which resets it.
func displaced(t table.Table, slots table.Slots, f flow) bool {
	to := slots[slotOf(t, f.client)]
	if to.Port() == 0 {
		to = netip.AddrPortFrom(to.Addr(), f.virtual.Port())
	}
	return to != f.server
}

// slotOf is the slot that the rule of [builder.choice] picks for a client.
func slotOf(t table.Table, client netip.AddrPort) int {
	key := client.Addr().AsSlice()
	if !t.Sticky {
		key = append(binary.BigEndian.AppendUint16(key, client.Port()), 0, 0)
	}
	return int(uint64(jhash(key, seed)) * uint64(t.SlotCount()) >> 32)
}

// jhash is Bob Jenkins's lookup3, which nftables uses. The key is not empty.
func jhash(key []byte, seed uint32) uint32 {
	start := 0xdeadbeef + uint32(len(key)) + seed
	v := [3]uint32{start, start, start}
	for ; len(key) > 12; key = key[12:] {
		for i := range v {
			v[i] += binary.NativeEndian.Uint32(key[4*i:])
		}
		for i, by := range [...]int{4, 6, 8, 16, 19, 4} {
			x, y, z := &v[i%3], &v[(i+1)%3], &v[(i+2)%3]
			*x = (*x - *z) ^ bits.RotateLeft32(*z, by)
			*z += *y
		}
	}
	for i, b := range key {
		v[i/4] += uint32(b) << (i % 4 * 8)
	}
	for i, by := range [...]int{14, 11, 25, 16, 4, 14, 24} {
		x, y := &v[(i+2)%3], v[(i+1)%3]
		*x = (*x ^ y) - bits.RotateLeft32(y, by)
	}
	return v[2]
}
