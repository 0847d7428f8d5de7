package guest

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/netdev"
)

// Setup is the configuration that a machine receives at each boot.
type Setup struct {
	Clock      time.Time
	Files      []hosts.File
	Interfaces []hosts.Interface
	Disks      map[string]string // path of a link in /dev → pattern that matches the block device in /sys
	Sockets    map[string]uint16 // path of a Unix socket → port of the lab to which it is relayed
}

// setUp applies the configuration, and then lets systemd continue the boot.
func (a *agent) setUp(s *Setup) error {
	if err := setClock(s.Clock); err != nil {
		return err
	}
	if err := install(s.Files); err != nil {
		return err
	}
	if err := configureInterfaces(s.Interfaces); err != nil {
		return fmt.Errorf("configure the network: %w", err)
	}
	for path, pattern := range s.Disks {
		if err := linkDisk(path, pattern); err != nil {
			return fmt.Errorf("disk %s: %w", path, err)
		}
	}
	for path, port := range s.Sockets {
		if err := a.relaySocket(path, port); err != nil {
			return err
		}
	}
	_, err := daemon.SdNotify(true, daemon.SdNotifyReady)
	return err
}

func setClock(t time.Time) error {
	now := unix.NsecToTimeval(t.UnixNano())
	return os.NewSyscallError("settimeofday", unix.Settimeofday(&now))
}

// configureInterfaces renames in two passes, because one interface may need the current name of another.
func configureInterfaces(interfaces []hosts.Interface) (err error) {
	links := make([]netlink.Link, len(interfaces))
	for n, i := range interfaces {
		if links[n], err = linkWithMAC(i.MAC); err != nil {
			return err
		}
		if err := netlink.LinkSetName(links[n], fmt.Sprintf("renaming%d", n)); err != nil {
			return err
		}
	}
	for n, i := range interfaces {
		if err := netlink.LinkSetName(links[n], i.Name); err != nil {
			return err
		}
		if err := netdev.Up(links[n], i.Addresses...); err != nil {
			return err
		}
	}
	return nil
}

func linkWithMAC(mac string) (netlink.Link, error) {
	links, err := netlink.LinkList()
	if err != nil {
		return nil, err
	}
	for _, link := range links {
		if link.Attrs().HardwareAddr.String() == mac {
			return link, nil
		}
	}
	return nil, fmt.Errorf("no interface has the address %s", mac)
}

// linkDisk makes a disk available under the path that the user chose.
func linkDisk(path, pattern string) error {
	found, err := filepath.Glob(pattern)
	if err != nil || len(found) != 1 {
		return fmt.Errorf("the kernel has no device %s", pattern)
	}
	device := "/dev/" + filepath.Base(found[0])
	if device == path {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if _, err := os.Lstat(path); err == nil {
		return errors.New("a virtual machine already has a device of this name; choose another path")
	}
	return os.Symlink(device, path)
}

func (a *agent) relaySocket(path string, port uint16) error {
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.RemoveAll(path)); err != nil {
		return err
	}
	l, err := net.Listen("unix", path)
	if err != nil {
		return err
	}
	go a.relay(l, func() (net.Conn, error) { return netdev.Dial(a.ctx, a.ns, LabAddress.Addr(), port) })
	return nil
}
