package vip

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// rule is a rule of policy routing that comes and goes with the address. Like a route, it carries
// our protocol number.
type rule struct {
	text       string
	family     int
	from, to   netip.Prefix // not valid: all
	iif, oif   string
	mark, mask uint32
	not        bool
	table      int
	priority   int // -1: the kernel chooses
}

// parseRule reads a rule as "ip rule add" takes it. One that names no address has the family of ip.
func parseRule(text string, ip netip.Addr) (rule, error) {
	r := rule{text: text, priority: -1}
	w := &words{rest: strings.Fields(text)}
	for w.more() {
		r.option(w, w.next(""))
	}
	if r.table == 0 {
		w.fail("a rule needs a table, as in: from 192.0.2.10 table 100")
	}
	r.family = cmp.Or(w.family, familyOf(ip))
	return r, w.err
}

func (r *rule) option(w *words, word string) {
	switch word {
	case "from":
		r.from = w.network(w.next(word))
	case "to":
		r.to = w.network(w.next(word))
	case "iif":
		r.iif = w.device(word)
	case "oif":
		r.oif = w.device(word)
	case "not":
		r.not = true
	case "fwmark":
		mark, mask, masked := strings.Cut(w.next(word), "/")
		if r.mark, r.mask = w.number(word, mark, 32), math.MaxUint32; masked {
			r.mask = w.number(word, mask, 32)
		}
	case "table", "lookup":
		r.table = w.table(word)
	case "priority", "preference", "pref":
		r.priority = int(w.number(word, w.next(word), 31))
	default:
		w.fail("%q is not supported; a rule has a table and may have from, to, iif, oif, fwmark, not and priority", word)
	}
}

func (r rule) String() string { return fmt.Sprintf("the rule %q", r.text) }

// identity is the rule in one spelling. The priority is no part of it, since it may be the kernel's choice.
func (r rule) identity() string {
	parts := []string{"IPv4 rule"}
	if r.family == unix.AF_INET6 {
		parts[0] = "IPv6 rule"
	}
	add := func(given bool, format string, args ...any) {
		if given {
			parts = append(parts, fmt.Sprintf(format, args...))
		}
	}
	add(r.not, "not")
	add(r.from.IsValid(), "from %s", r.from)
	add(r.to.IsValid(), "to %s", r.to)
	add(r.iif != "", "iif %s", r.iif)
	add(r.oif != "", "oif %s", r.oif)
	add(r.mask != 0, "fwmark %#x/%#x", r.mark, r.mask)
	add(true, "table %d", r.table)
	return strings.Join(parts, " ")
}

// inKernel lists the kernel's entries with the rule's identity.
func (r rule) inKernel() ([]netlink.Rule, error) {
	all, err := undisturbed(func() ([]netlink.Rule, error) { return netlink.RuleList(r.family) })
	if err != nil {
		return nil, fmt.Errorf("cannot read the kernel's rules: %w", err)
	}
	return slices.DeleteFunc(all, func(k netlink.Rule) bool {
		mask := *cmp.Or(k.Mask, new(uint32))
		return k.Protocol != protocol || k.Table != r.table || k.Invert != r.not || k.Mark != r.mark || mask != r.mask ||
			k.IifName != r.iif || k.OifName != r.oif || !sameNetwork(k.Src, r.from) || !sameNetwork(k.Dst, r.to)
	}), nil
}

func (r rule) state() (exists, serves bool, err error) {
	found, err := r.inKernel()
	return len(found) > 0, slices.ContainsFunc(found, func(k netlink.Rule) bool { return r.priority < 0 || k.Priority == r.priority }), err
}

func (r rule) add(config, iface) error {
	k := netlink.NewRule()
	k.Family, k.Table, k.Priority, k.Protocol = r.family, r.table, r.priority, protocol
	k.Src, k.Dst, k.IifName, k.OifName, k.Invert, k.Mark = ipNet(r.from), ipNet(r.to), r.iif, r.oif, r.not, r.mark
	if r.mask != 0 {
		k.Mask = &r.mask
	}
	if err := netlink.RuleAdd(k); err != nil {
		return fmt.Errorf("cannot add %s: %w", r, err)
	}
	return nil
}

func (r rule) remove() error {
	found, err := r.inKernel()
	for _, k := range found {
		if failed := netlink.RuleDel(&k); failed != nil && !errors.Is(failed, unix.ENOENT) {
			err = fmt.Errorf("cannot remove %s: %w", r, failed)
		}
	}
	return err
}
