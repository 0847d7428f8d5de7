package lookup

import (
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

// Every role sees the result, so it is an address or nothing.
func TestAddress(t *testing.T) {
	for value, want := range map[string]string{"192.0.2.1/24": "192.0.2.1", "2001:db8::1": "2001:db8::1", "fe80::1%hunter2": "fe80::1", "hunter2": ""} {
		sets := []policy.NVSet{{Pairs: []policy.Pair{{Name: "nic", Value: "192.0.2.9"}, {Name: "ip", Value: value}}}}
		if got := Address(sets, AddressParam("vip")); got != want {
			t.Errorf("%s: %q", value, got)
		}
		if got := Address(sets, AddressParam("process")); got != "" {
			t.Errorf("%s of another agent: %q", value, got)
		}
	}
}
