package state

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
)

func TestFaultsAcrossTheUpgradeOfTheLog(t *testing.T) {
	s := New()
	apply := func(c Command, format uint64) *Refusal {
		t.Helper()
		data, err := c.EncodeFor(format)
		if err != nil {
			t.Fatal(err)
		}
		var out Outcome
		s, out = Apply(s, Entry{Index: s.Index + 1, Term: 1, Data: data})
		return out.Refused
	}
	report := func(faults fault.List, format uint64) {
		t.Helper()
		for _, c := range s.ReportFaults("n1", faults, format) {
			if r := apply(c, format); r != nil {
				t.Fatal(r)
			}
		}
		if more := s.ReportFaults("n1", faults, format); len(more) > 0 {
			t.Errorf("format %d: %d commands are left", format, len(more))
		}
	}
	apply(Command{Join: &Join{Node: "n1", Boot: 1, Incarnation: 1}}, 8)
	faults := fault.List{{Code: fault.SecretMissing, Resource: "db", Text: "no secret"}, {Code: fault.MountedAside, Resource: "fs", Object: "/mnt"}}

	report(faults, 8)
	if n := s.Nodes["n1"]; n.Report.Index != 0 || len(n.Faults().Of(fault.Lacks...)) != 1 || n.MountedAside()["fs"] != "/mnt" {
		t.Errorf("in format 8: %+v", n)
	}
	delayed := s.ReportFaults("n1", nil, 9)[0]
	report(faults, 9)
	if n := s.Nodes["n1"]; len(n.Attributes) > 0 || !slices.Equal(n.Faults(), faults) || n.MountedAside()["fs"] != "/mnt" {
		t.Errorf("in format 9: %+v", n)
	}
	if r := apply(delayed, 9); r == nil || r.Kind != Stale {
		t.Errorf("a delayed report: %v", r)
	}
	delayed = s.ReportFaults("n1", faults[:1], 9)[0]
	apply(Command{Join: &Join{Node: "n1", Boot: 2, Incarnation: 2}}, 9)
	if apply(delayed, 9); len(s.Nodes["n1"].Faults()) > 0 {
		t.Errorf("after a boot: %v", s.Nodes["n1"].Faults())
	}
}
