package daemon

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/membership/core"
)

func TestWhoIsRefusedWasRemoved(t *testing.T) {
	for _, c := range []struct {
		name   string
		voters int // this node is the first of them
		by     []core.ID
		quorum bool
		want   api.Alone
	}{
		{"alone, and nobody answers", 3, nil, false, ""},
		{"removed from three", 3, []core.ID{2, 3}, false, api.AloneRemoved},
		{"one of three answers, and may have been away when this node joined", 3, []core.ID{2}, false, api.AloneUnknown},
		{"removed from two", 2, []core.ID{2}, false, api.AloneRemoved},
		{"removed from five, one is off", 5, []core.ID{2, 3, 4}, false, api.AloneRemoved},
		{"two of five may have been away", 5, []core.ID{2, 3}, false, api.AloneUnknown},
		{"a majority has taken this node in, one has not heard of it yet", 3, []core.ID{2}, true, ""},
	} {
		v := core.View{Self: 1, Quorum: c.quorum}
		for id := range c.voters {
			v.Members = append(v.Members, core.MemberView{ID: core.ID(id + 1), Voter: true})
		}
		got := refused(v, func(id core.ID) bool {
			return slices.Contains(c.by, id)
		})
		if got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
