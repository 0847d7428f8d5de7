package membership

import (
	"testing"

	"github.com/holdfast-ha/holdfast/membership/core"
)

func TestContacts(t *testing.T) {
	for name, c := range map[string]struct {
		peers, want int
		voters      []core.ID
	}{
		"small cluster":            {4, 4, []core.ID{1}},
		"large cluster":            {255, 3, []core.ID{1, 5, 200}},
		"file of an older release": {20, 20, nil},
	} {
		v := Voice{last: lastLife{Voters: c.voters}}
		for id := range core.ID(c.peers) {
			v.last.Peers = append(v.last.Peers, core.Peer{ID: id + 1})
		}
		if got := len(v.Contacts()); got != c.want {
			t.Errorf("%s: %d contacts, want %d", name, got, c.want)
		}
	}
}
