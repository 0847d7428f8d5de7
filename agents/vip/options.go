package vip

import (
	"net"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/holdfast-ha/holdfast/agents/internal/params"
)

const (
	maxRouting = 100 // routes and rules of one address; a monitor looks for each

	// Answers leave with the interface's own MAC, so a switch sees a virtual one only in ARP, and
	// forgets it after five minutes by default (IEEE 802.1D).
	announceMACEvery = time.Minute
)

// parseOptions reads what goes with the address. A mistake here keeps it from starting, but
// monitor and stop still look for the address and for all that could be read.
func (c *config) parseOptions(values map[string]string) {
	r := params.Reader{Values: values}
	c.parseMAC(&r)
	c.parseRouting(&r, "routes", func(text string) (routing, error) { return parseRoute(text, c.ip) })
	c.parseRouting(&r, "rules", func(text string) (routing, error) { return parseRule(text, c.ip) })
	c.tracked = strings.FieldsFunc(values["track-interfaces"], func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
	for _, name := range c.tracked {
		if !isInterfaceName(name) {
			r.Wrong("track-interfaces", "%q is not a valid interface name", name)
		}
	}
	c.linkWait, c.awaitsNew = r.Duration("link-wait", linkWait), values["link-wait"] != ""
	if c.mac != nil {
		c.announceEvery = announceMACEvery
	}
	if c.announceEvery = r.Duration("announce-every", c.announceEvery); c.announceEvery > 0 && c.announceEvery < time.Second {
		r.Wrong("announce-every", "%q is less than 1s", values["announce-every"])
		c.announceEvery = 0
	}
	c.mistakes = r.Problems
}

func (c *config) parseMAC(r *params.Reader) {
	text := r.Values["mac"]
	if text == "" {
		return
	}
	switch mac, err := net.ParseMAC(text); {
	case err != nil || len(mac) != 6:
		r.Wrong("mac", "%q is not a MAC such as 00:00:5e:00:01:33", text)
	case mac[0]&1 != 0 || slices.Max(mac) == 0:
		r.Wrong("mac", "%q is not a valid unicast MAC address: it must not be zero, and its first byte must be even", text)
	case c.iface == "":
		r.Wrong("mac", "%q needs the parameter interface", text)
	case c.label != "":
		r.Wrong("mac", "the virtual MAC %q uses a separate interface, so it cannot be combined with the parameter label", text)
	default:
		c.mac = mac
	}
}

func (c *config) parseRouting(r *params.Reader, name string, parse func(string) (routing, error)) {
	for _, text := range entries(r.Values[name]) {
		entry, err := parse(text)
		switch {
		case len(c.routing) == maxRouting:
			r.Wrong(name, "an address can have at most %d routes and rules; %q exceeds the limit", maxRouting, text)
			return
		case err != nil:
			r.Wrong(name, "%q: %v", text, err)
		case slices.ContainsFunc(c.routing, func(other routing) bool { return other.identity() == entry.identity() }):
			r.Wrong(name, "%q is a duplicate %s", text, entry.identity())
		default:
			c.routing = append(c.routing, entry)
		}
	}
}
