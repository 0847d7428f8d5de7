package static

import (
	"fmt"
	"math"
	"net/netip"
	"strconv"
	"strings"
	"time"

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

// IsScore says whether a text is a whole number, an infinity or a health colour.
func IsScore(s string) bool {
	switch s {
	case Infinity, "+" + Infinity, "-" + Infinity, "red", "yellow", "green":
		return true
	}
	_, err := strconv.ParseInt(s, 10, 64)
	return err == nil
}

// Score reads a score as a number; infinities are a million.
func Score(s string) int {
	const million = 1000000
	switch s {
	case "":
		return 0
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

// Spell writes a duration as a configuration does.
func Spell(v time.Duration) string {
	if v%time.Second == 0 {
		return strconv.FormatInt(int64(v/time.Second), 10) + "s"
	}
	return v.String()
}

// Duration reads "10", "10s", "500ms", "5min", "1h" and ISO 8601 forms
// such as "PT5M", with years of 365 and months of 30 days.
func Duration(s string) (time.Duration, error) {
	s = strings.TrimSpace(s)
	if strings.HasPrefix(s, "P") {
		return parseISODuration(s)
	}
	digits := strings.TrimRight(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ ")
	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || n < 0 {
		return 0, fmt.Errorf("%q is not a duration", s)
	}
	unit, ok := durationUnits[strings.ToLower(strings.TrimSpace(s[len(digits):]))]
	if !ok || n > int64(math.MaxInt64/unit) {
		return 0, fmt.Errorf("%q is not a duration", s)
	}
	return time.Duration(n) * unit, nil
}

var durationUnits = map[string]time.Duration{
	"": time.Second, "s": time.Second, "sec": time.Second,
	"ms": time.Millisecond, "msec": time.Millisecond, "us": time.Microsecond, "usec": time.Microsecond,
	"m": time.Minute, "min": time.Minute, "h": time.Hour, "hr": time.Hour,
}

// parseISODuration reads P1Y2M3W4DT5H6M7S.
func parseISODuration(s string) (time.Duration, error) {
	const day = 24 * time.Hour
	bad := fmt.Errorf("%q is not a duration", s)
	date := map[byte]time.Duration{'Y': 365 * day, 'M': 30 * day, 'W': 7 * day, 'D': day}
	clock := map[byte]time.Duration{'H': time.Hour, 'M': time.Minute, 'S': time.Second}
	units, total, number, any := date, time.Duration(0), "", false
	for i := 1; i < len(s); i++ {
		switch c := s[i]; {
		case c >= '0' && c <= '9':
			number += string(c)
		case c == 'T' && number == "":
			units = clock
		default:
			n, err := strconv.ParseInt(number, 10, 32)
			if err != nil || units[c] == 0 || n > int64((math.MaxInt64-total)/units[c]) {
				return 0, bad
			}
			total, number, any = total+time.Duration(n)*units[c], "", true
		}
	}
	if number != "" || !any {
		return 0, bad
	}
	return total, nil
}

// InheritedMeta returns the [View.Meta] of each resource while no rule holds.
func InheritedMeta(c *policy.Config, name string) map[string]string {
	view, values := Read(c), map[string]string{}
	var visit func(outers []*policy.Resource, list []policy.Resource)
	visit = func(outers []*policy.Resource, list []policy.Resource) {
		for i := range list {
			path := append(outers, &list[i])
			values[list[i].ID] = view.metaAt(path, name).Text
			visit(path, list[i].Children)
		}
	}
	visit(make([]*policy.Resource, 0, maxDepth), c.Resources)
	return values
}
