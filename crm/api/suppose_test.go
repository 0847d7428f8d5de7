package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
)

func TestImaginedLossesAndQuorum(t *testing.T) {
	for _, c := range []struct {
		nodes, links int
		events       string
		want         string // the lost nodes, and whether there is quorum
	}{
		{3, 1, "node-fail=n2", "[n2] true"},
		{3, 1, "node-fail=n2 node-fail=n2", "[n2] true"},
		{3, 1, "node-fail=n2 node-fail=n3", "[n2 n3] false"},
		{2, 1, "node-fail=n2", "[n2] true"},
		{4, 1, "node-fail=n1 node-fail=n2", "[n1 n2] true"},
		{5, 1, "node-fail=n1 node-fail=n2", "[n1 n2] true"},
		{3, 2, "link-fail=0", "[] true"},
		{3, 2, "link-fail=n2:1", "[] true"},
		{3, 2, "link-fail=0 link-fail=n2:1", "[n2] true"},
		{3, 1, "link-fail=n3:0", "[n3] true"},
		{3, 1, "link-fail=0", "[] false"},
		{2, 1, "link-fail=0", "[n2] true"},
		{1, 1, "link-fail=0", "[] true"},
		{3, 1, "link-fail=1", "there is no link 1"},
		{3, 1, "link-fail=n4:0", "there is no link n4:0"},
		{3, 1, "resource-fail=web", "cannot simulate the failure: there is no resource web"},
	} {
		names := []string{"n1", "n2", "n3", "n4", "n5"}[:c.nodes]
		f := newFakeDaemon(t, names...)
		f.addresses = map[string][]string{}
		for _, name := range names {
			f.addresses[name] = make([]string, c.links)
		}
		cluster := f.Cluster()
		cluster.Voters = c.nodes
		p, err := preview.Suppose(f.State(), cluster, strings.Fields(c.events), time.Now())
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(p.Lost, p.Quorum)
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%d nodes, %d links, %s: %s, want %s", c.nodes, c.links, c.events, got, c.want)
		}
	}
}
