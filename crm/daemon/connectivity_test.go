package daemon

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestWhichLostCarrierLosesTheRace(t *testing.T) {
	first, second, floating := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("2001:db8::1"), netip.MustParseAddr("198.51.100.1")
	node := &state.Node{History: map[string]*state.ResourceHistory{
		"address": {Last: &policy.Action{Params: map[string]string{"ip": "198.51.100.1/24"}}}, "web": {Last: &policy.Action{}}, "probed": {},
	}}
	for name, c := range map[string]struct {
		carrier map[netip.Addr]bool
		loses   bool
	}{
		"one of two cluster links":                 {map[netip.Addr]bool{first: false, second: true, floating: true}, false},
		"both, and the kernel removed one address": {map[netip.Addr]bool{first: false}, true},
		"the link of the floating address":         {map[netip.Addr]bool{first: true, floating: false}, true},
		"none, and the floating address has moved": {map[netip.Addr]bool{first: true, second: true}, false},
	} {
		if got := lacksCarrier(c.carrier, []string{"192.0.2.1:7413", "[2001:db8::1]:7413"}, node); got != c.loses {
			t.Errorf("%s: loses %t", name, got)
		}
	}
}

// A busy machine must still find its lost carrier, and a check that hangs must not prevent the takeover.
func TestASlowCheckOfTheNetworkCounts(t *testing.T) {
	for takes, want := range map[time.Duration]string{800 * time.Millisecond: "carrier", time.Minute: ""} {
		synctest.Test(t, func(t *testing.T) {
			d := &Daemon{log: hclog.NewNullLogger()}
			defer d.work.Wait()
			got := d.firstFault(map[string]func() bool{
				"firewall": func() bool { return false },
				"carrier":  func() bool { <-time.After(takes); return true },
			})
			if got != want {
				t.Errorf("a check of %v: found %q, want %q", takes, got, want)
			}
		})
	}
}
