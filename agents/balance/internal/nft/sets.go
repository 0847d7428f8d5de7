package nft

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"github.com/google/nftables"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// The maps and sets of a table. Servers with a port and servers without one need different types.
const (
	slotsMap       = "slots"
	hostsMap       = "hosts"
	serversSet     = "servers"
	serverHostsSet = "serverhosts"
)

// perMessage keeps a list of elements below the 64 KiB of a netlink attribute.
const perMessage = 512

// sets are the maps and sets of one table. Index 0 is for servers with a port, 1 for those without.
type sets struct {
	slots, servers [2]*nftables.Set
	size           int // the number of keys
}

// keyCount is the number of the maps' keys. With the way back "route" each slot has a second key,
// SlotCount higher, for connections that are taken over in their middle.
func keyCount(t table.Table) int {
	if t.Return == table.Route {
		return 2 * t.SlotCount()
	}
	return t.SlotCount()
}

// contents are the wanted servers by key. A second key has one only where it differs from the first.
func contents(t table.Table) table.Slots {
	all := make(table.Slots, keyCount(t))
	second := all[copy(all, t.Slots()):]
	if len(second) == 0 || len(t.Former) == 0 || slices.Equal(t.Former, t.Targets) {
		return all
	}
	t.Targets = t.Former
	for i, server := range t.Slots() {
		if server != all[i] {
			second[i] = server
		}
	}
	return all
}

func newSets(t *nftables.Table, of table.Table) sets {
	host := nftables.TypeIP6Addr
	if of.Address.Is4() {
		host = nftables.TypeIPAddr
	}
	pair := nftables.MustConcatSetType(host, nftables.TypeInetService)
	// A mark is nft's only named 32-bit type in host order. The size selects the kernel's fastest hash table.
	return sets{
		size: keyCount(of),
		slots: [2]*nftables.Set{
			{Table: t, ID: 1, Name: slotsMap, IsMap: true, KeyType: nftables.TypeMark, DataType: pair, Size: uint32(2 * keyCount(of))},
			{Table: t, ID: 2, Name: hostsMap, IsMap: true, KeyType: nftables.TypeMark, DataType: host, Size: uint32(2 * keyCount(of))},
		},
		servers: [2]*nftables.Set{{Table: t, ID: 3, Name: serversSet, KeyType: pair}, {Table: t, ID: 4, Name: serverHostsSet, KeyType: host}},
	}
}

func (s sets) all() []*nftables.Set { return slices.Concat(s.slots[:], s.servers[:]) }

// encode gives a server's index in [sets] and its bytes. Each part of a concatenation is padded to four bytes.
func encode(server netip.AddrPort) (int, []byte) {
	data := server.Addr().AsSlice()
	if server.Port() == 0 {
		return 1, data
	}
	return 0, append(binary.BigEndian.AppendUint16(data, server.Port()), 0, 0)
}

func decode(data []byte) netip.AddrPort {
	var port uint16
	if n := len(data) - 4; n == 4 || n == 16 {
		data, port = data[:n], binary.BigEndian.Uint16(data[n:])
	}
	address, _ := netip.AddrFromSlice(data)
	return netip.AddrPortFrom(address, port)
}

// changeSlots adds the changes to the transaction.
func (s sets) changeSlots(c *nftables.Conn, changes []table.Change) error {
	var gone, added [2][]nftables.SetElement
	for _, change := range changes {
		key := binary.NativeEndian.AppendUint32(nil, uint32(change.Slot))
		if change.From.IsValid() {
			i, _ := encode(change.From)
			gone[i] = append(gone[i], nftables.SetElement{Key: key})
		}
		if change.To.IsValid() {
			i, data := encode(change.To)
			added[i] = append(added[i], nftables.SetElement{Key: key, Val: data})
		}
	}
	if err := inChunks(c.SetDeleteElements, s.slots, gone); err != nil {
		return err
	}
	return inChunks(c.SetAddElements, s.slots, added)
}

// replaceServers adds the new content of the sets of servers to the transaction.
func (s sets) replaceServers(c *nftables.Conn, targets []table.Target) error {
	var added [2][]nftables.SetElement
	for _, target := range targets {
		i, data := encode(target.Address)
		added[i] = append(added[i], nftables.SetElement{Key: data})
	}
	for _, set := range s.servers {
		c.FlushSet(set)
	}
	return inChunks(c.SetAddElements, s.servers, added)
}

func inChunks(send func(*nftables.Set, []nftables.SetElement) error, to [2]*nftables.Set, elements [2][]nftables.SetElement) error {
	for i, set := range to {
		for chunk := range slices.Chunk(elements[i], perMessage) {
			if err := send(set, chunk); err != nil {
				return err
			}
		}
	}
	return nil
}

// readSlots reads both maps. It returns nil if they hold something that we never write.
func (s sets) readSlots(c *nftables.Conn) (table.Slots, error) {
	slots := make(table.Slots, s.size)
	for _, set := range s.slots {
		elements, err := c.GetSetElements(set)
		if err != nil {
			return nil, err
		}
		for _, e := range elements {
			if len(e.Key) != 4 {
				return nil, nil
			}
			slot := binary.NativeEndian.Uint32(e.Key)
			if slot >= uint32(s.size) || slots[slot].IsValid() {
				return nil, nil
			}
			slots[slot] = decode(e.Val)
		}
	}
	return slots, nil
}

// readServers reads both sets of servers, sorted.
func (s sets) readServers(c *nftables.Conn) ([]netip.AddrPort, error) {
	var servers []netip.AddrPort
	for _, set := range s.servers {
		elements, err := c.GetSetElements(set)
		if err != nil {
			return nil, err
		}
		for _, e := range elements {
			servers = append(servers, decode(e.Key))
		}
	}
	slices.SortFunc(servers, netip.AddrPort.Compare)
	return servers, nil
}
