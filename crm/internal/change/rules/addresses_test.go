package rules

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestAChangeOfAddressesReportsMembersThatAreLeftOut(t *testing.T) {
	one, two := []string{"a"}, []string{"a", "b"}
	cluster := apitypes.Cluster{Quorum: true, Members: []apitypes.Member{
		{Name: "n1", Addresses: one}, {Name: "n2", Addresses: one, SpareAddresses: one}, {Name: "w", Addresses: one, Witness: true},
	}}
	for _, c := range []struct {
		rule   guard.Rule
		wanted map[string][]string
		down   []string
		want   string
	}{
		{LinkIncomplete, map[string][]string{"n1": two}, nil, "n2 has no address on link 1"},
		{LinkIncomplete, map[string][]string{"n1": two, "n2": two}, nil, ""},
		{AddressUntested, nil, []string{"n2"}, "n2 is down and may have missed the change"},
		{AddressUntested, nil, []string{"n1"}, ""},
	} {
		h := guard.Open([]guard.Rule{c.rule}, &guard.Case{
			Intent:  guard.Intent{Verb: guard.Readdress, Nodes: c.down, Force: true},
			Preview: &preview.Preview{World: preview.World{Cluster: cluster}, From: state.New(), To: state.New()},
			Command: state.Command{RecordAddresses: &state.RecordAddresses{Nodes: c.wanted}},
		})
		h.Round(nil)
		change := apitypes.Change{Changed: true, DryRun: true}
		h.Verdict().FillChange(&change)
		got := ""
		for _, f := range change.Findings {
			got += f.Text
		}
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s with %v, %v down: %q", c.rule.Code, c.wanted, c.down, got)
		}
	}
}

func TestAFormerAddressIsFoundInAnySpelling(t *testing.T) {
	documents := []state.Document{{Name: "a.hcl", Text: `hosts = "10.0.0.11:80 [2001:0DB8::0011]:80 fd00::1:5/64"`}}
	for ip, want := range map[string]int{"10.0.0.11": 1, "10.0.0.1": 0, "2001:db8::11": 1, "fd00::1:5": 1, "fd00::1": 0} {
		if got := documentsWith(documents, netip.MustParseAddr(ip)); len(got) != want {
			t.Errorf("%s is in %v", ip, got)
		}
	}
}
