package state

import (
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestOnePlugFencesOneNode(t *testing.T) {
	for _, x := range []struct {
		params []string
		can    bool
	}{
		{[]string{"pcmk_host_list", "n1 n2"}, true},
		{[]string{"pcmk_host_list", "n1", "plug", "3"}, true},
		{[]string{"pcmk_host_list", "n1 n2", "plug", "3"}, false},
		{[]string{"pcmk_host_list", "n1 n2", "port", "3"}, false},
		{[]string{"pcmk_host_map", "n1:3", "plug", "3"}, false},
		{[]string{"plug", "3"}, false},
		{[]string{"pcmk_host_list", "n1 n2", "port", "22", "pcmk_host_argument", "machine"}, true},
	} {
		var set policy.NVSet
		for i := 0; i < len(x.params); i += 2 {
			set.Pairs = append(set.Pairs, policy.Pair{Name: x.params[i], Value: x.params[i+1]})
		}
		if r := (policy.Resource{ID: "pdu", Class: "stonith", Params: []policy.NVSet{set}}); CanTarget(&r, "n1") != x.can {
			t.Errorf("with %q it can fence n1: %t", x.params, !x.can)
		}
	}
}
