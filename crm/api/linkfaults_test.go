package api

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

func TestLinkFaults(t *testing.T) {
	up, down := Link{Address: "10.0.0.2:7413", Up: true}, Link{Index: 1, Address: "10.0.1.2:7413"}
	slow := Link{Index: 1, Address: "10.0.1.3:7413", Up: true, Degraded: "20% of the packets are being lost"}
	other := down
	other.Address = "10.0.1.4:7413"
	for _, c := range []struct {
		name  string
		links map[string][]Link
		want  []string
	}{
		{"all well", map[string][]Link{"n2": {up}, "n3": {up}}, nil},
		{"own interface", map[string][]Link{"n2": {up, down}, "n4": {up, other}}, []string{
			"link 1 to n2 (10.0.1.2:7413), n4 (10.0.1.4:7413) is down: check its cables, switches and interfaces before another link fails",
		}},
		{"the first of two", map[string][]Link{"n2": {{Address: "10.0.0.2:7413"}, slow}}, []string{
			"link 0 to n2 (10.0.0.2:7413) is down: check its cables, switches and interfaces before another link fails",
			"link 1 to n2 (10.0.1.3:7413) is degraded: 20% of the packets are being lost",
		}},
		{"two are slow for different reasons", map[string][]Link{"n2": {up, slow}, "n3": {up, {Index: 1, Address: "10.0.1.9:7413", Up: true, Degraded: "large packets do not get through: look at the MTU"}}}, []string{
			"link 1 to n2 (10.0.1.3:7413) is degraded: 20% of the packets are being lost",
			"link 1 to n3 (10.0.1.9:7413) is degraded: large packets do not get through: look at the MTU",
		}},
		{"one is lost, and another one has a dead link", map[string][]Link{"n2": {{}, down}, "n4": {up, other}}, []string{
			"link 1 to n4 (10.0.1.4:7413) is down: check its cables, switches and interfaces before another link fails",
		}},
		{"a lost member", map[string][]Link{"n2": {{}, down}}, nil},
	} {
		cluster := Cluster{Self: "n1", Members: []Member{{Name: "n1", Links: []Link{up, down}}}}
		for _, name := range mapkeys.Sorted(c.links) {
			cluster.Members = append(cluster.Members, Member{Name: name, Links: c.links[name]})
		}
		if got := cluster.LinkFaults(); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q", c.name, got)
		}
	}
}
