package history

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestLinksGoDownAndUp(t *testing.T) {
	with := func(down string) *state.State {
		s := state.New()
		s.Nodes = map[string]*state.Node{"n1": {Name: "n1", Attributes: map[string]string{fault.LinksAttribute: down}}}
		return s
	}
	cmd := &state.Command{By: "n1", SetAttribute: &state.SetAttribute{Node: "n1", Name: fault.LinksAttribute}}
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

func TestWhatANodeReportsIsKept(t *testing.T) {
	for _, x := range []struct{ attribute, was, is, want string }{
		{fault.UnheardAttribute, "", "n2", "all links from n1 to n2 have been down for 10 s or more"},
		{fault.UnheardAttribute, "n2 n3", "", "node n1 receives heartbeats from n2 again"},
		{fault.StraysAttribute, "", "web systemctl stop web", "web runs on n1 outside the cluster's control"},
		{fault.StraysAttribute, "web systemctl stop web", "", "web no longer runs on n1 outside the cluster's control"},
		{fault.AsideAttribute, "", "fs /mnt", "the disk of fs is mounted for writing at /mnt on n1, outside the cluster; fs cannot start until the disk is unmounted"},
		{fault.AsideAttribute, "fs /mnt", "", "the disk of fs is no longer mounted at /mnt on n1"},
	} {
		with := func(value string) *state.State {
			n1 := &state.Node{Name: "n1", Phase: state.PhaseMember, Attributes: map[string]string{x.attribute: value}}
			return &state.State{Nodes: map[string]*state.Node{"n1": n1, "n2": {Phase: state.PhaseMember}, "n3": {Phase: state.PhaseLost}}}
		}
		if got := reported(with(x.was), with(x.is), &state.Command{SetAttribute: &state.SetAttribute{Node: "n1", Name: x.attribute}}); len(got) != 1 || got[0].Text() != x.want {
			t.Errorf("got %+v, want %q", got, x.want)
		}
	}
}
