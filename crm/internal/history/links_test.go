package history

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestLinksGoDownAndUp(t *testing.T) {
	with := func(down string) *state.State {
		s := state.New()
		s.Nodes = map[string]*state.Node{"n1": {Name: "n1", Attributes: map[string]string{LinksAttribute: down}}}
		return s
	}
	cmd := &state.Command{By: "n1", SetAttribute: &state.SetAttribute{Node: "n1", Name: LinksAttribute}}
	var got []string
	for i, e := range Entry(with("0:n4 1:n2"), with("0:n2 0:n3 0:n4"), cmd, nil) {
		if got = append(got, e.Text()); e.Part != i || e.Kind != Link {
			t.Errorf("%+v", e)
		}
	}
	if want := []string{"link 0 from n1 to n2, n3 is down", "link 1 from n1 to n2 is up again"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
