package static

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// EnableACL is the option that switches the acl blocks on.
const EnableACL = "enable-acl"

// ACLSwitches finds where enable-acl is plainly true, and where it is anything else.
func ACLSwitches(c *policy.Config) (on, other []policy.Pair) {
	for _, set := range c.Options {
		for _, p := range set.Pairs {
			if p.Name != EnableACL {
				continue
			}
			if policy.IsTrue(p.Value) && len(set.Rules) == 0 {
				on = append(on, p)
			} else {
				other = append(other, p)
			}
		}
	}
	return on, other
}

// Flat merges sets without rules into one map; nil when there is nothing.
func Flat(sets []policy.NVSet) map[string]string {
	var out map[string]string
	for _, s := range sets {
		for _, p := range s.Pairs {
			v, ok := Value(sets, p.Name)
			if !ok {
				continue
			}
			if out == nil {
				out = map[string]string{}
			}
			out[p.Name] = v
		}
	}
	return out
}

// Value finds a pair in sets without rules, the way the engine would: by
// score, and the last set first.
func Value(sets []policy.NVSet, name string) (string, bool) {
	ordered := slices.Clone(sets)
	slices.Reverse(ordered)
	slices.SortStableFunc(ordered, func(a, b policy.NVSet) int { return Score(b.Score) - Score(a.Score) })
	for _, s := range ordered {
		if len(s.Rules) > 0 {
			continue
		}
		for _, p := range s.Pairs {
			if p.Name == name && !p.NoValue {
				return p.Value, true
			}
		}
	}
	return "", false
}

// True reports whether [Value] is a word for true.
func True(sets []policy.NVSet, name string) bool {
	v, _ := Value(sets, name)
	return policy.IsTrue(v)
}

// Score reads a score as a number; infinities are a million.
func Score(s string) int {
	const million = 1000000
	switch s {
	case Infinity, "+" + Infinity:
		return million
	case "-" + Infinity:
		return -million
	}
	n, err := strconv.Atoi(s)
	if err != nil {
		return 0
	}
	return max(-million, min(million, n))
}

// Infinity is the word for a score that no other outweighs.
const Infinity = "INFINITY"

// IP is the IP of IP or IP:PORT, or the zero value for another text.
func IP(text string) netip.Addr {
	if at, err := netip.ParseAddrPort(text); err == nil && at.Port() != 0 {
		return at.Addr()
	}
	ip, _ := netip.ParseAddr(strings.Trim(text, "[]"))
	return ip
}
