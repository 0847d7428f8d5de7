package keepalived

import (
	"net/netip"
	"strconv"
	"strings"
	"time"
)

// value is the one argument of a statement. It is "" if s is nil.
func (t *translator) value(s *statement) string {
	if s != nil && len(s.words) != 2 {
		t.fail(s, "%s takes one value, and each keyword needs a line of its own", s.keyword())
	}
	return s.word(1)
}

// number is the argument of a statement, or fallback if s is nil.
func (t *translator) number(s *statement, fallback, least, most int) int {
	if s == nil {
		return fallback
	}
	n, err := strconv.Atoi(t.value(s))
	if err != nil || n < least || n > most {
		t.fail(s, "%s %q is not a number from %d to %d", s.keyword(), s.word(1), least, most)
		return fallback
	}
	return n
}

// seconds is the argument of a statement as a time, or fallback if s is nil or says 0.
func (t *translator) seconds(s *statement, fallback time.Duration) time.Duration {
	if s == nil {
		return fallback
	}
	d, err := time.ParseDuration(t.value(s) + "s")
	if err != nil || d < 0 || d > 24*time.Hour || strings.Trim(s.word(1), "0123456789.") != "" {
		t.fail(s, "%s %q is not a number of seconds, or is longer than a day", s.keyword(), s.word(1))
	}
	if d <= 0 {
		t.remark(s, "", "%s is treated as unset, which means %s", s, duration(fallback))
		return fallback
	}
	return max(d.Round(time.Millisecond), time.Millisecond)
}

// switchedOn reads a statement whose truth value may be left out.
func switchedOn(s *statement) bool {
	switch strings.ToLower(s.word(1)) {
	case "off", "false", "no":
		return false
	}
	return s != nil
}

func (t *translator) address(s *statement, text string) netip.Addr {
	ip, err := netip.ParseAddr(text)
	if err != nil || ip.Zone() != "" {
		t.fail(s, "%q is not an IPv4 or IPv6 address", text)
		return netip.IPv4Unspecified()
	}
	return ip.Unmap()
}

// port is 0 for none.
func (t *translator) port(s *statement, text string) uint16 {
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil && text != "" {
		t.fail(s, "the port %q is not a number from 0 to 65535", text)
	}
	return uint16(n)
}

// endpoint reads KEYWORD ADDRESS [PORT].
func (t *translator) endpoint(s *statement) netip.AddrPort {
	if len(s.words) > 3 {
		t.fail(s, "%s takes an address and a port", s.keyword())
	}
	return netip.AddrPortFrom(t.address(s, s.word(1)), t.port(s, s.word(2)))
}

// hostPort leaves out a port of 0.
func hostPort(a netip.AddrPort) string {
	if a.Port() == 0 {
		return a.Addr().String()
	}
	return a.String()
}

// duration writes a time as the configuration takes it.
func duration(d time.Duration) string {
	if d%time.Second == 0 {
		return strconv.Itoa(int(d/time.Second)) + "s"
	}
	return strconv.FormatInt(d.Milliseconds(), 10) + "ms"
}
