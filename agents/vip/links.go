package vip

import (
	"bytes"
	"fmt"
	"slices"
	"syscall"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// linkReader asks the kernel for its interfaces. Each monitor and each announcement does, so it keeps its
// socket and reads only what an iface holds. netlink.LinkList costs several times as much.
type linkReader struct {
	fd  int
	buf []byte // nil while there is no socket
}

// skipStats is RTEXT_FILTER_SKIP_STATS of linux/rtnetlink.h: the kernel need not add up each processor's counters.
const skipStats = 1 << 3

// read returns the interfaces without their addresses, in the order of their index.
func (r *linkReader) read() ([]iface, error) {
	table, err := undisturbed(r.dump)
	if err != nil {
		return nil, fmt.Errorf("cannot read the kernel's interface table: %w", err)
	}
	slices.SortFunc(table, func(a, b iface) int { return a.index - b.index })
	return table, nil
}

// dump closes the socket after any error, so that no rest of an answer is taken for the next one.
func (r *linkReader) dump() (table []iface, err error) {
	if r.buf == nil {
		if r.fd, err = unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_ROUTE); err != nil {
			return nil, err
		}
		r.buf = make([]byte, 1<<16)
	}
	req := nl.NewNetlinkRequest(unix.RTM_GETLINK, unix.NLM_F_DUMP)
	req.AddData(nl.NewIfInfomsg(unix.AF_UNSPEC))
	req.AddData(nl.NewRtAttr(unix.IFLA_EXT_MASK, nl.Uint32Attr(skipStats)))
	err = unix.Sendto(r.fd, req.Serialize(), 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK})
	for done := false; !done && err == nil; {
		table, done, err = r.receive(table)
	}
	if err != nil {
		r.close()
	}
	return table, err
}

// receive appends the interfaces in the next part of the answer.
func (r *linkReader) receive(table []iface) (_ []iface, done bool, err error) {
	n, from, err := unix.Recvfrom(r.fd, r.buf, 0)
	if k, ok := from.(*unix.SockaddrNetlink); err == unix.EINTR || err == nil && (!ok || k.Pid != nl.PidKernel) {
		return table, false, nil
	} else if err != nil {
		return nil, false, err
	}
	msgs, err := syscall.ParseNetlinkMessage(r.buf[:n])
	for _, m := range msgs {
		switch kind := m.Header.Type; {
		case m.Header.Flags&unix.NLM_F_DUMP_INTR != 0:
			return nil, false, netlink.ErrDumpInterrupted
		case kind == unix.NLMSG_DONE || kind == unix.NLMSG_ERROR:
			if len(m.Data) >= 4 && nl.NativeEndian().Uint32(m.Data) != 0 {
				return nil, false, unix.Errno(-int32(nl.NativeEndian().Uint32(m.Data)))
			}
			return table, true, nil
		case kind == unix.RTM_NEWLINK && len(m.Data) >= unix.SizeofIfInfomsg:
			table = append(table, linkIn(m.Data))
		}
	}
	return table, false, err
}

// linkIn reads an RTM_NEWLINK message. It has some forty attributes, of which two are needed.
func linkIn(data []byte) iface {
	head := nl.DeserializeIfInfomsg(data)
	i := iface{index: int(head.Index), flags: head.Flags}
	for rest := data[unix.SizeofIfInfomsg:]; len(rest) >= unix.SizeofRtAttr; {
		size := int(nl.NativeEndian().Uint16(rest))
		if size < unix.SizeofRtAttr || size > len(rest) {
			break
		}
		switch value := rest[unix.SizeofRtAttr:size]; nl.NativeEndian().Uint16(rest[2:]) {
		case unix.IFLA_IFNAME:
			i.name = unix.ByteSliceToString(value)
		case unix.IFLA_ADDRESS:
			if len(bytes.Trim(value, "\x00")) > 0 {
				i.mac = bytes.Clone(value)
			}
		}
		rest = rest[min((size+unix.RTA_ALIGNTO-1)&^(unix.RTA_ALIGNTO-1), len(rest)):]
	}
	return i
}

func (r *linkReader) close() {
	if r.buf != nil {
		unix.Close(r.fd)
	}
	r.buf = nil
}

func ifaceOf(l netlink.Link) iface {
	a := l.Attrs()
	return iface{index: a.Index, name: a.Name, mac: a.HardwareAddr, flags: a.RawFlags}
}
