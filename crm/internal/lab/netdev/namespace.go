package netdev

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/thread"
)

// NewNamespace creates an empty network namespace.
func NewNamespace() (ns netns.NsHandle, err error) {
	err = onThread(func() (err error) {
		ns, err = netns.New()
		return err
	})
	return ns, err
}

// In calls f in a network namespace. Sockets and devices that f creates stay in that namespace.
func In(ns netns.NsHandle, f func() error) error {
	return onThread(func() error {
		if err := netns.Set(ns); err != nil {
			return fmt.Errorf("cannot enter a network namespace: %w", err)
		}
		return f()
	})
}

func onThread(f func() error) error {
	result := make(chan error, 1)
	thread.Go(func() { result <- f() })
	return <-result
}

// NewTap creates a tap device in a namespace, and calls configure there. Closing the file removes the device.
func NewTap(ns netns.NsHandle, name string, configure func(netlink.Link) error) (*os.File, error) {
	tap := &netlink.Tuntap{
		LinkAttrs: netlink.LinkAttrs{Name: name}, Mode: netlink.TUNTAP_MODE_TAP,
		Flags: netlink.TUNTAP_NO_PI | netlink.TUNTAP_VNET_HDR, NonPersist: true, Queues: 1,
	}
	err := In(ns, func() error {
		if err := netlink.LinkAdd(tap); err != nil {
			return err
		}
		if err := configure(tap); err != nil {
			return errors.Join(err, tap.Fds[0].Close())
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot create the tap device %s: %w", name, err)
	}
	return tap.Fds[0], nil
}

// Up assigns addresses to an interface of the current namespace and brings it up.
func Up(link netlink.Link, addresses ...netip.Prefix) error {
	for _, a := range addresses {
		address := &netlink.Addr{IPNet: &net.IPNet{IP: a.Addr().AsSlice(), Mask: net.CIDRMask(a.Bits(), a.Addr().BitLen())}}
		if a.Addr().Is6() {
			address.Flags = unix.IFA_F_NODAD
		}
		if err := netlink.AddrAdd(link, address); err != nil {
			return fmt.Errorf("assign %s: %w", a, err)
		}
	}
	return netlink.LinkSetUp(link)
}
