package nft

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/google/nftables"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

const (
	// bufferSize holds a transaction that rewrites every slot, and the events that it causes.
	bufferSize = 16 << 20

	// headerSize is that of struct nfgenmsg, which precedes the attributes of every message.
	headerSize = 4

	// answerTimeout bounds the wait for an answer of the kernel.
	answerTimeout = 15 * time.Second
)

func (k *Kernel) dial() (*netlink.Conn, error) {
	c, err := netlink.Dial(unix.NETLINK_NETFILTER, &netlink.Config{NetNS: k.Namespace})
	return c, explain(err)
}

// explain marks the errors with which a kernel says that it has no nftables, or none for us.
func explain(err error) error {
	switch {
	case errors.Is(err, unix.EPERM):
		return fmt.Errorf("nftables is %w: the daemon must run as root (CAP_NET_ADMIN)", table.ErrUnavailable)
	case errors.Is(err, unix.EPROTONOSUPPORT), errors.Is(err, unix.EOPNOTSUPP), errors.Is(err, unix.EINVAL):
		return fmt.Errorf("nftables is %w: load the module nf_tables, or boot a kernel that has it", table.ErrUnavailable)
	}
	return err
}

// prepare enlarges the buffers, beyond the system's maximum if we may, and sets a deadline.
func prepare(c *netlink.Conn) error {
	return errors.Join(c.SetReadBuffer(bufferSize), c.SetWriteBuffer(bufferSize), c.SetDeadline(time.Now().Add(answerTimeout)))
}

func message(kind int, flags netlink.HeaderFlags, family byte, attributes []byte) netlink.Message {
	return netlink.Message{
		Header: netlink.Header{Type: netlink.HeaderType(unix.NFNL_SUBSYS_NFTABLES<<8 | kind), Flags: netlink.Request | flags},
		Data:   append([]byte{family, unix.NFNETLINK_V0, 0, 0}, attributes...),
	}
}

// attribute returns the value of a message's attribute, or nil.
func attribute(m netlink.Message, kind uint16) []byte {
	return nested(m.Data[min(headerSize, len(m.Data)):], kind)
}

// generation is the number that the kernel raises with every transaction.
func (k *Kernel) generation() (uint32, error) {
	c, err := k.dial()
	if err != nil {
		return 0, err
	}
	defer c.Close()
	replies, err := c.Execute(message(unix.NFT_MSG_GETGEN, 0, unix.AF_UNSPEC, nil))
	if err != nil {
		return 0, explain(err)
	}
	for _, m := range replies {
		if id := attribute(m, unix.NFTA_GEN_ID); len(id) == 4 {
			return binary.BigEndian.Uint32(id), nil
		}
	}
	return 0, errors.New("the kernel did not report the generation of the nftables ruleset")
}

// transact runs build on a socket of its own and commits what it has queued.
func (k *Kernel) transact(build func(*nftables.Conn) error) error {
	c, err := nftables.New(nftables.AsLasting(), nftables.WithNetNSFd(k.Namespace), nftables.WithSockOptions(prepare))
	if err != nil {
		return explain(err)
	}
	defer c.CloseLasting()
	if err := build(c); err != nil {
		return err
	}
	return c.Flush()
}
