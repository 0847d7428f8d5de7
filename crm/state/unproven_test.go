package state

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state/internal/reconfig"
	"github.com/holdfast-ha/holdfast/policy"
)

// What was seen of a fence device counts only as long as that is the same device.
func TestAChangedFenceDeviceProvesNothing(t *testing.T) {
	device := func(id, hosts, address string) policy.Resource {
		return policy.Resource{ID: id, Kind: policy.Primitive, Class: "stonith", Type: "fence_ipmilan", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "pcmk_host_list", Value: hosts}, {Name: "ip", Value: address}}}}}
	}
	from := New()
	from.Config.Policy = &policy.Config{Resources: []policy.Resource{device("a", "n1", "10.0.0.1"), device("b", "n2 n3", "10.0.0.2"), device("c", "", "10.0.0.3")}}
	for _, name := range []string{"n1", "n2", "n3"} {
		from.Nodes[name] = &Node{Name: name, Proven: FenceProof{At: 1}}
	}
	from.Nodes["n3"].Proven = FenceProof{}
	for name, x := range map[string]struct {
		next []policy.Resource
		want []string
	}{
		"nothing":                   {[]policy.Resource{device("c", "", "10.0.0.3"), device("a", "n1", "10.0.0.1"), device("b", "n2 n3", "10.0.0.2")}, nil},
		"one more":                  {append(slices.Clone(from.Config.Policy.Resources), device("d", "n1", "10.0.0.4")), nil},
		"another address":           {[]policy.Resource{device("a", "n1", "10.0.0.9"), device("b", "n2 n3", "10.0.0.2"), device("c", "", "10.0.0.3")}, []string{"n1"}},
		"one is gone":               {[]policy.Resource{device("a", "n1", "10.0.0.1"), device("c", "", "10.0.0.3")}, []string{"n2"}},
		"one that lists no nodes":   {[]policy.Resource{device("a", "n1", "10.0.0.1"), device("b", "n2 n3", "10.0.0.2"), device("c", "", "10.0.0.8")}, []string{"n1", "n2"}},
		"it is for other nodes now": {[]policy.Resource{device("a", "n2", "10.0.0.1"), device("b", "n2 n3", "10.0.0.2"), device("c", "", "10.0.0.3")}, []string{"n1"}},
	} {
		if got := unproven(from, &policy.Config{Resources: x.next}); !slices.Equal(got, x.want) {
			t.Errorf("%s: %v, want %v", name, got, x.want)
		}
	}
}

// A command line names the paths in it, so that a renamed service with another flag waits for itself.
func TestMarksOfACommand(t *testing.T) {
	for value, want := range map[string][]string{
		"/usr/local/sbin/imp --data /var/imp --threads 8": {"/usr/local/sbin/imp --data /var/imp --threads 8", "/usr/local/sbin/imp", "/var/imp"},
		"/usr/bin/python3 /opt/run.py --db=/srv/db/":      {"/usr/bin/python3 /opt/run.py --db=/srv/db", "/opt/run.py", "/srv/db"},
		"/srv/www":  {"/srv/www"},
		"two words": nil,
	} {
		if got := reconfig.Marks("command", value); !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", value, got, want)
		}
	}
}
