package vip

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"
)

// udev applies the machine's sysctl.d to each new interface, a moment after the start has set it up
// (99-systemd.rules), and so does every later "sysctl --system". RHEL has net.ipv4.conf.*.rp_filter = 1 there,
// with which an address on a macvlan answers nobody. Nobody has attacked the address, so this is no failure:
// the watch and the monitor set the values again, however often.

// sysctlsEvery is how often a watch looks. The kernel tells of a change of rp_filter at once, but not of the others.
const sysctlsEvery = time.Second

// setting is a value in /proc/sys/net.
type setting struct{ family, iface, key, value string }

// sysctls are what an address with a virtual MAC needs.
func (c config) sysctls(lower string) []setting {
	name := c.macvlan()
	needs := []setting{{"ipv6", name, "accept_ra", "0"}, {"ipv6", name, "addr_gen_mode", "1"}} // no link-local address
	if !c.ip.Is4() {
		return append(needs, setting{"ipv6", name, "disable_ipv6", "0"})
	}
	// Both interfaces speak for their own addresses only.
	for _, i := range []string{name, lower} {
		now, _ := readARPSettings(i) // the write reports the error
		needs = append(needs, setting{"ipv4", i, "arp_ignore", now.strict().ignore}, setting{"ipv4", i, "arp_announce", now.strict().announce})
	}
	// Answers leave by the interface below, so a strict check of the reverse path would drop all that arrives.
	return append(needs, setting{"ipv4", name, "rp_filter", "2"}, setting{"ipv4", name, "arp_filter", "0"})
}

// setSysctls writes those that differ, and names them.
func (c config) setSysctls(lower string) (changed []string, failed error) {
	for _, s := range c.sysctls(lower) {
		path := sysctl(s.family, s.iface, s.key)
		now, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) || string(bytes.TrimSpace(now)) == s.value {
			continue // the kernel has no IPv6, or the interface has just gone
		}
		changed = append(changed, strings.Join([]string{"net", s.family, "conf", s.iface, s.key}, "."))
		failed = errors.Join(failed, os.WriteFile(path, []byte(s.value), 0o644))
	}
	return changed, failed
}

// keepSysctls sets them again while the macvlan exists. They do no harm in maintenance either.
func (a *Agent) keepSysctls(cfg config) error {
	if cfg.mac == nil {
		return nil
	}
	a.macvlans.Lock() // a stop restores those of the interface below
	defer a.macvlans.Unlock()
	if _, err := os.Stat(sysctl("ipv4", cfg.macvlan(), "")); err != nil {
		return nil
	}
	changed, err := cfg.setSysctls(cfg.iface)
	if err != nil {
		return fmt.Errorf("the sysctl settings that %s needs were changed, and cannot be restored: %w", cfg.ip, err)
	}
	if len(changed) > 0 {
		a.log.Info("the sysctl settings for a virtual MAC were changed; restoring them", "address", cfg.ip, "settings", changed)
	}
	return nil
}
