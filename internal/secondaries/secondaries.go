// Package secondaries keeps Linux from deleting the later IPv4 addresses of a subnet together with the oldest one.
package secondaries

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
)

const settings = "/proc/sys/net/ipv4/conf"

// Keep enables promote_secondaries on an interface. It needs no privileges if that is already in effect.
func Keep(name string) error { return keep(settings, name) }

func keep(dir, name string) error {
	file := func(name string) string { return dir + "/" + name + "/promote_secondaries" }
	enabled := func(name string) bool {
		value, err := os.ReadFile(file(name))
		return err == nil && strings.TrimSpace(string(value)) == "1"
	}
	if err := os.WriteFile(file(name), []byte("1"), 0o644); err != nil && !enabled(name) && !enabled("all") {
		return err
	}
	return nil
}

// Protect calls [Keep] for each interface on which ip is a secondary address.
func Protect(ip netip.Addr) error {
	interfaces, err := net.Interfaces()
	if err != nil {
		return err
	}
	for _, i := range interfaces {
		list, err := i.Addrs()
		if err != nil {
			return err
		}
		if isSecondary(ip, list) && Keep(i.Name) != nil {
			return fmt.Errorf("%s would be deleted with its subnet's first address: run 'sysctl net/ipv4/conf/%s/promote_secondaries=1'", ip, i.Name)
		}
	}
	return nil
}

// isSecondary relies on the kernel listing the primary address of a subnet first.
func isSecondary(ip netip.Addr, list []net.Addr) bool {
	var subnets []netip.Prefix
	for _, a := range list {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().Is4() {
			if p.Addr() == ip {
				return slices.Contains(subnets, p.Masked())
			}
			subnets = append(subnets, p.Masked())
		}
	}
	return false
}
