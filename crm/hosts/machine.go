package hosts

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Machine is a host to make.
type Machine struct {
	// Name of the host; not "client".
	Name string
	// Addresses on each link, beginning with ethLINK. The first one of a link is the
	// host's own there; the client gets one in each of the same networks.
	Addresses [][]netip.Prefix
}

// usual are the machines of a Config that only counts them.
func usual(count, links int) []Machine {
	list := make([]Machine, count)
	for i := range list {
		list[i].Name = fmt.Sprintf("n%d", i+1)
		for link := range links {
			list[i].Addresses = append(list[i].Addresses, []netip.Prefix{netip.PrefixFrom(hostAddress(link, i+1), 24)})
		}
	}
	return list
}

// hostAddress is the usual address of host number n on a link.
func hostAddress(link, n int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, 77, byte(link), byte(10 + n)})
}

// complete fills in what the configuration leaves to us, and checks the rest.
func (c *Config) complete() error {
	if c.Links == 0 {
		c.Links = 1
	}
	if len(c.Machines) > 0 {
		c.Count = len(c.Machines)
	}
	if c.Count < 1 || c.Count > 32 || c.Links < 1 || c.Links > 8 {
		return fmt.Errorf("cannot create %d hosts with %d links: specify 1 to 32 hosts and 1 to 8 links", c.Count, c.Links)
	}
	if len(c.Machines) == 0 {
		c.Machines = usual(c.Count, c.Links)
	}
	var names []string
	var taken []netip.Addr
	for _, m := range c.Machines {
		if m.Name == "" || m.Name == Client || slices.Contains(names, m.Name) {
			return fmt.Errorf("the host name %q is empty, already in use, or reserved for the client", m.Name)
		}
		names = append(names, m.Name)
		if len(m.Addresses) != c.Links {
			return fmt.Errorf("%s has addresses on %d links instead of %d", m.Name, len(m.Addresses), c.Links)
		}
		for _, on := range m.Addresses {
			if len(on) == 0 {
				return fmt.Errorf("%s has a link without an address", m.Name)
			}
			for _, a := range on {
				if !a.IsValid() || slices.Contains(taken, a.Addr()) {
					return fmt.Errorf("%s: the address %v is invalid or taken", m.Name, a)
				}
				taken = append(taken, a.Addr())
			}
		}
	}
	return nil
}

func (c *Config) interfaceName(link int) string {
	if link < len(c.Interfaces) && c.Interfaces[link] != "" {
		return c.Interfaces[link]
	}
	return fmt.Sprintf("eth%d", link)
}

// clientAddresses are free ones in all networks of the machines: 10.77.LINK.200 in
// the usual ones.
func (c *Config) clientAddresses() ([][]netip.Prefix, error) {
	taken := lists.Set(c.Reserved)
	for _, m := range c.Machines {
		for _, on := range m.Addresses {
			for _, a := range on {
				taken[a.Addr()] = true
			}
		}
	}
	all := make([][]netip.Prefix, c.Links)
	for _, m := range c.Machines {
		for link, on := range m.Addresses {
			for _, a := range on {
				if slices.ContainsFunc(all[link], func(p netip.Prefix) bool { return p.Masked() == a.Masked() }) {
					continue
				}
				free, err := freeAddress(a.Masked(), taken)
				if err != nil {
					return nil, err
				}
				taken[free] = true
				all[link] = append(all[link], netip.PrefixFrom(free, a.Bits()))
			}
		}
	}
	return all, nil
}

// freeAddress is number 200 of a network, or where that is taken or too high the last
// free one before it.
func freeAddress(network netip.Prefix, taken map[netip.Addr]bool) (netip.Addr, error) {
	var free netip.Addr
	a := network.Addr().Next() // the first address is the network's own
	for range 200 {
		if !network.Contains(a.Next()) && a.Is4() { // the last one is for broadcasts
			break
		}
		if !taken[a] {
			free = a
		}
		a = a.Next()
	}
	if !free.IsValid() {
		return free, errors.New("the network " + network.String() + " has no address left for the client")
	}
	return free, nil
}
