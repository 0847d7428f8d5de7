package lab

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// TestCutsAndHeals: what a heal takes back is what it names, whatever was cut before.
func TestCutsAndHeals(t *testing.T) {
	all := []string{"n1", "n2", "n3", "client"}
	both := []int{0, 1}
	for _, c := range []struct {
		name string
		do   func(wires) wires
		want string
	}{
		{"one host", func(w wires) wires { return w.cut([]string{"n2"}, all, both, 100, false) }, "n2 is cut off from everybody"},
		{"one host but for one peer", func(w wires) wires {
			return w.cut([]string{"n2"}, all, both, 100, false).cut([]string{"n2"}, []string{"n3"}, both, 0, false)
		}, "n2 is cut off from n1 and client"},
		{"one host but for one link", func(w wires) wires {
			return w.cut([]string{"n2"}, all, both, 100, false).cut([]string{"n2"}, all, []int{1}, 0, false)
		}, "n2 is cut off from everybody on link 0"},
		{"one link of a pair", func(w wires) wires { return w.cut([]string{"n1"}, []string{"n3"}, []int{1}, 100, false) }, "n1 is cut off from n3 on link 1"},
		{"one direction", func(w wires) wires { return w.cut([]string{"n1"}, []string{"n3"}, both, 100, true) }, "n1 cannot send to n3"},
		{"loss", func(w wires) wires { return w.cut([]string{"n1"}, all, both, 30, false) }, "n1 loses 30 % of the packets from and to everybody"},
		{
			"two halves", func(w wires) wires { return w.cut([]string{"n1", "client"}, []string{"n2", "n3"}, both, 100, false) },
			"n1 is cut off from n2 and n3; client is cut off from n2 and n3",
		},
		{"cut and healed", func(w wires) wires {
			return w.cut([]string{"n2"}, all, both, 100, false).cut([]string{"n2"}, all, both, 0, false)
		}, ""},
		{"healed from the other side", func(w wires) wires {
			return w.cut([]string{"n2"}, []string{"n3"}, both, 100, true).cut([]string{"n3"}, all, both, 0, false)
		}, ""},
	} {
		w := c.do(nil)
		if got := strings.Join(w.describe(all, len(both)), "; "); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
		if len(w.rules()) != len(w) {
			t.Errorf("%s: %d wires and %d rules", c.name, len(w), len(w.rules()))
		}
	}
	w := wires(nil).cut([]string{"n1"}, []string{"n2"}, []int{0}, 30, true)
	if got, want := w.rules(), []hosts.Cut{{From: "n1", To: "n2", Link: 0, Loss: 30}}; !slices.Equal(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}
