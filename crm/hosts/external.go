package hosts

import (
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/crm/internal/lab/netdev"
)

// Interface is a host's network interface on one link.
type Interface struct {
	Name      string
	MAC       string
	Addresses []netip.Prefix
}

// Plug connects an external host (see Config.External) to a link of the switch. It returns a tap device,
// and the settings for the interface at the other end. Closing the file unplugs the host.
func (l *Lab) Plug(name string, link int) (*os.File, Interface, error) {
	h, err := l.host(name)
	if err != nil {
		return nil, Interface{}, err
	}
	if !h.external() || link < 0 || link >= l.net.links {
		return nil, Interface{}, errors.New("hosts: Plug requires an external host and an existing network link")
	}
	l.net.mu.Lock()
	l.net.numbers[name] = h.number
	l.net.mu.Unlock()
	tap, err := netdev.NewTap(l.net.space, portName(h.number, link), func(port netlink.Link) error {
		bridge, err := netlink.LinkByName(bridgeName(link))
		if err != nil {
			return err
		}
		return errors.Join(netlink.LinkSetMaster(port, bridge), netlink.LinkSetUp(port))
	})
	return tap, Interface{l.cfg.interfaceName(link), hostMAC(link, h.number).String(), h.addresses[link]}, err
}

// Adopt moves the process that runs an external host into that host's cgroups, so that it gets the same
// share of the CPU as any other host. The process must have exited before the lab is closed.
func (l *Lab) Adopt(name string, pid int) error {
	h, err := l.host(name)
	if err != nil {
		return err
	}
	cgroups, err := makeCgroups(h.cgroup())
	l.onClose(func() error { return removeCgroups(cgroups) })
	for _, dir := range cgroups {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, "cgroup.procs"), []byte(strconv.Itoa(pid)), 0))
	}
	return err
}

func (h *host) external() bool { return h.lab.cfg.External && h.name != Client }

// HostsFile returns the /etc/hosts that names all hosts.
func (l *Lab) HostsFile() File { return File{Path: "/etc/hosts", Data: []byte(l.names())} }
