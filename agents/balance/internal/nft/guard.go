package nft

import (
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

const (
	guardPrefix = "holdfast.guard-"
	tableOwned  = 0x2 // NFT_TABLE_F_OWNER, since Linux 5.12
)

// Guard protects a virtual server's clients between a "flush ruleset" and the repair.
//
// When its last NAT chain goes, the kernel stops translating established connections too, and the
// director answers their packets with resets. The guard is a table that belongs to our socket, which
// a flush leaves alone. Its empty NAT chain keeps the translation going. Its rules drop new
// connections that nothing has translated, so that the client tries again instead of being refused.
//
// In a move, the address that leads to the servers may go before the clients' and come after it. So the
// guard also drops this node's "no route" to TCP clients, which would otherwise give up at once.
//
// The kernel removes the table when the guard is closed or the process ends.
func (k *Kernel) Guard(name string, t table.Table) (io.Closer, error) {
	var drops, unsaid []rule
	for _, l := range t.Listen {
		drops = append(drops, newBuilder(t).dropping("wait for the repair of", l, expr.CtStateBitNEW|expr.CtStateBitINVALID))
		if l.Protocol == table.TCP {
			unsaid = append(unsaid, newBuilder(t).noRoute(l))
		}
	}
	return k.own(guardPrefix+name, func(c *nftables.Conn, guard *nftables.Table) error {
		addChains(c, guard, []chain{
			hooked("prerouting", nftables.ChainTypeNAT, nftables.ChainHookPrerouting, *nftables.ChainPriorityNATDest-1, nil),
			hooked("input", nftables.ChainTypeFilter, nftables.ChainHookInput, *nftables.ChainPriorityFilter-1, drops),
			hooked("output", nftables.ChainTypeFilter, nftables.ChainHookOutput, *nftables.ChainPriorityFilter-1, unsaid),
		})
		return nil
	})
}

// noRoute drops the ICMP error "no route" about a TCP connection to the virtual address.
func (b builder) noRoute(l table.Listen) rule {
	protocol, typeAndCode := byte(unix.IPPROTO_ICMP), []byte{3, 0}
	if b.Address.Is6() {
		protocol, typeAndCode = unix.IPPROTO_ICMPV6, []byte{1, 0}
	}
	return b.rule("wait for a route for", l, b.isFamily(), []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: unix.NFT_REG_1}, equals([]byte{protocol}),
		header(expr.PayloadBaseTransportHeader, 0, 2, unix.NFT_REG_1), equals(typeAndCode),
		&expr.Ct{Key: expr.CtKeyPROTOCOL, Register: unix.NFT_REG_1}, equals([]byte{unix.IPPROTO_TCP}),
	}, b.beganAt(l), []expr.Any{&expr.Verdict{Kind: expr.VerdictDrop}})
}

// own adds a table that belongs to a socket of its own, with the contents that fill gives it.
func (k *Kernel) own(name string, fill func(*nftables.Conn, *nftables.Table) error) (io.Closer, error) {
	var socket *netlink.Conn
	keep := func(c *netlink.Conn) error { socket = c; return prepare(c) }
	c, err := nftables.New(nftables.AsLasting(), nftables.WithNetNSFd(k.Namespace), nftables.WithSockOptions(keep))
	if err != nil {
		return nil, explain(err)
	}
	if err = addOwnedTable(socket, name); err == nil {
		err = fill(c, &nftables.Table{Family: nftables.TableFamilyINet, Name: name})
	}
	if err == nil {
		err = c.Flush()
	}
	if err != nil {
		socket.Close()
		return nil, fmt.Errorf("cannot add the nftables table %s: %w", name, err)
	}
	return ownedTable{socket, name}, nil
}

// ownedTable is a table with the socket that owns it.
type ownedTable struct {
	socket *netlink.Conn
	name   string
}

// Close deletes the table. Closing the socket would not be enough while a child process, between
// fork and exec, has a copy of it.
func (o ownedTable) Close() error {
	defer o.socket.Close()
	if err := o.socket.SetDeadline(time.Now().Add(answerTimeout)); err != nil {
		return err
	}
	return commit(o.socket, unix.NFT_MSG_DELTABLE, 0, netlink.Attribute{Type: unix.NFTA_TABLE_NAME, Data: []byte(o.name + "\x00")})
}

// addOwnedTable sends the transaction itself, because the library cannot set a table's flags.
func addOwnedTable(c *netlink.Conn, name string) error {
	return commit(c, unix.NFT_MSG_NEWTABLE, netlink.Create,
		netlink.Attribute{Type: unix.NFTA_TABLE_NAME, Data: []byte(name + "\x00")},
		netlink.Attribute{Type: unix.NFTA_TABLE_FLAGS, Data: binary.BigEndian.AppendUint32(nil, tableOwned)})
}

// commit sends a transaction of one message.
func commit(c *netlink.Conn, kind int, flags netlink.HeaderFlags, attributes ...netlink.Attribute) error {
	data, err := netlink.MarshalAttributes(attributes)
	if err != nil {
		return err
	}
	mark := func(kind netlink.HeaderType) netlink.Message {
		return netlink.Message{Header: netlink.Header{Type: kind, Flags: netlink.Request}, Data: []byte{0, 0, 0, unix.NFNL_SUBSYS_NFTABLES}}
	}
	change := message(kind, flags|netlink.Acknowledge, unix.NFPROTO_INET, data)
	if _, err := c.SendMessages([]netlink.Message{mark(unix.NFNL_MSG_BATCH_BEGIN), change, mark(unix.NFNL_MSG_BATCH_END)}); err != nil {
		return err
	}
	_, err = c.Receive()
	return err
}
