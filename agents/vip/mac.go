package vip

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// An address with a virtual MAC is on a macvlan interface above the configured one. The macvlan
// belongs to that address alone, and exists only while the address is here.

const macvlanPrefix = "vmac-"

// macvlan is the name of that interface. It is the same on all nodes and after a restart.
func (c config) macvlan() string {
	return fmt.Sprintf("%s%08x", macvlanPrefix, crc32.ChecksumIEEE([]byte(c.iface+" "+c.mac.String())))
}

// table reads the interfaces. The addresses of the macvlan count as those of the interface below
// it, where the networks, the carrier and the neighbours are.
func (a *Agent) table(cfg config) ([]iface, error) {
	table, err := a.tables.read(cfg.ip)
	if err != nil || cfg.mac == nil {
		return table, err
	}
	upper, lower := indexOf(table, cfg.macvlan()), indexOf(table, cfg.iface)
	if upper < 0 || lower < 0 {
		return table, nil
	}
	table[lower].addrs = slices.Concat(table[lower].addrs, table[upper].addrs)
	return slices.Delete(table, upper, upper+1), nil
}

func indexOf(table []iface, name string) int {
	return slices.IndexFunc(table, func(i iface) bool { return i.name == name })
}

// arpSettings are two settings of the interface below a macvlan (ip-sysctl in the kernel's
// documentation). With the kernel's defaults it would answer for the address, and ask in its
// name, with its own MAC.
type arpSettings struct{ ignore, announce string }

// arpRecord is the alias of a macvlan. It keeps the former settings across a restart of the daemon.
const arpRecord = "holdfast: arp_ignore was %s and arp_announce was %s"

func sysctl(family, name, key string) string {
	return "/proc/sys/net/" + family + "/conf/" + name + "/" + key
}

func readARPSettings(name string) (arpSettings, error) {
	ignore, err1 := os.ReadFile(sysctl("ipv4", name, "arp_ignore"))
	announce, err2 := os.ReadFile(sysctl("ipv4", name, "arp_announce"))
	return arpSettings{string(bytes.TrimSpace(ignore)), string(bytes.TrimSpace(announce))}, errors.Join(err1, err2)
}

func (s arpSettings) write(name string) error {
	return errors.Join(os.WriteFile(sysctl("ipv4", name, "arp_ignore"), []byte(s.ignore), 0o644),
		os.WriteFile(sysctl("ipv4", name, "arp_announce"), []byte(s.announce), 0o644))
}

// strict are the settings that a macvlan needs. Stricter ones stay.
func (s arpSettings) strict() arpSettings {
	if s.ignore != "2" && s.ignore != "8" {
		s.ignore = "1"
	}
	return arpSettings{s.ignore, "2"}
}

func recordOf(l netlink.Link) (s arpSettings, ok bool) {
	_, err := fmt.Sscanf(l.Attrs().Alias, arpRecord, &s.ignore, &s.announce)
	return s, err == nil && strings.HasPrefix(l.Attrs().Name, macvlanPrefix)
}

// recordsAbove are the records of the macvlans above an interface.
func recordsAbove(index int) (records []arpSettings, err error) {
	links, err := undisturbed(netlink.LinkList)
	for _, l := range links {
		if s, ok := recordOf(l); ok && l.Attrs().ParentIndex == index {
			records = append(records, s)
		}
	}
	return records, err
}

// findMacvlan returns nil if there is none.
func (c config) findMacvlan() (netlink.Link, error) {
	link, err := netlink.LinkByName(c.macvlan())
	if _, absent := errors.AsType[netlink.LinkNotFoundError](err); absent {
		return nil, nil
	}
	return link, err
}

// addMacvlan makes the macvlan, or completes one that is there, and enables it.
func (a *Agent) addMacvlan(cfg config, lower iface) (iface, error) {
	a.macvlans.Lock()
	defer a.macvlans.Unlock()
	name := cfg.macvlan()
	err := netlink.LinkAdd(&netlink.Macvlan{
		LinkAttrs: netlink.LinkAttrs{Name: name, ParentIndex: lower.index, HardwareAddr: cfg.mac, TxQLen: -1},
		Mode:      netlink.MACVLAN_MODE_BRIDGE,
	})
	if err != nil && !errors.Is(err, unix.EEXIST) {
		return iface{}, fmt.Errorf("parameter mac: cannot create a macvlan on %s, which must be Ethernet and not a port of a bridge or bond: %w", lower.name, err)
	}
	link, err := netlink.LinkByName(name)
	if err == nil && cfg.ip.Is4() {
		err = recordARP(link, lower)
	}
	if err == nil {
		_, err = cfg.setSysctls(lower.name)
	}
	if err == nil && !bytes.Equal(link.Attrs().HardwareAddr, cfg.mac) {
		err = netlink.LinkSetHardwareAddr(link, cfg.mac)
	}
	if err == nil {
		err = netlink.LinkSetUp(link)
	}
	if err != nil {
		return iface{}, fmt.Errorf("parameter mac: cannot set up %s with %s on top of %s: %w", name, cfg.mac, lower.name, err)
	}
	return ifaceOf(link), nil
}

// recordARP notes the settings that the interface below had before its first macvlan.
func recordARP(link netlink.Link, lower iface) error {
	records, err := recordsAbove(lower.index)
	if err != nil {
		return err
	}
	now, err := readARPSettings(lower.name)
	if err != nil {
		return err
	}
	former := append(records, now)[0]
	return netlink.LinkSetAlias(link, fmt.Sprintf(arpRecord, former.ignore, former.announce))
}

// removeMacvlan deletes the macvlan with its address. The last one above an interface restores
// that interface's settings, and does so first, while their record exists.
func (a *Agent) removeMacvlan(cfg config) error {
	a.macvlans.Lock()
	defer a.macvlans.Unlock()
	link, err := cfg.findMacvlan()
	if link == nil {
		return err
	}
	if former, ok := recordOf(link); ok {
		if records, err := recordsAbove(link.Attrs().ParentIndex); err == nil && len(records) == 1 {
			if err := former.write(cfg.iface); err != nil { // the address must go all the same
				a.log.Warn("the ARP settings could not be restored", "interface", cfg.iface, "error", err)
			}
		}
	}
	if err := netlink.LinkDel(link); err != nil && !errors.Is(err, unix.ENODEV) {
		return fmt.Errorf("cannot delete %s, which has the MAC %s: %w", cfg.macvlan(), cfg.mac, err)
	}
	return nil
}

// macvlanState says whether the macvlan exists, and whether it serves the address with its MAC.
func (a *Agent) macvlanState(cfg config) (exists, serves bool, err error) {
	table, err := a.tables.read(cfg.ip)
	at := indexOf(table, cfg.macvlan())
	if at < 0 {
		return false, false, err
	}
	link := table[at]
	serves = link.flags&unix.IFF_UP != 0 && bytes.Equal(link.mac, cfg.mac) && len(config{ip: cfg.ip}.holders(table[at:at+1])) > 0
	return true, serves, nil
}
