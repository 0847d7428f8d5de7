package precheck

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestWhatIsCertain: what others' agents say is only held against a change if nothing
// around them can explain it.
func TestWhatIsCertain(t *testing.T) {
	theirs, ours, unit := agents.Spec{Class: "ocf", Provider: "x", Type: "y"}, agents.Spec{Class: agents.BuiltIn, Type: "vip"}, agents.Spec{Class: "systemd", Type: "x"}
	says := func(code agents.Code) Answer { return Answer{Status: agents.Done, Code: code, Reason: "why"} }
	away, inner := says(agents.ErrConfigured), says(agents.ErrConfigured)
	away.Absent, inner.Inner = "/srv", true
	lasting := says(agents.ErrInstalled)
	lasting.Lasting = true
	none := Answer{Status: agents.NotInstalled, Code: agents.ErrInstalled, Reason: "no such agent"}
	for name, x := range map[string]struct {
		agent    agents.Spec
		alone    bool
		answer   Answer
		want     finding.Level
		elsewise finding.Level // with another node on which all is well
	}{
		"6 of theirs, alone":             {theirs, true, says(agents.ErrConfigured), finding.NeedsForce, finding.Warn},
		"6 of theirs, after another":     {theirs, false, says(agents.ErrConfigured), finding.Warn, finding.Warn},
		"6 of theirs, a path is missing": {theirs, true, away, finding.Warn, finding.Warn},
		"6 of theirs, by the parameters": {theirs, false, inner, finding.Refuse, finding.Refuse},
		"5 of theirs, alone":             {theirs, true, says(agents.ErrInstalled), finding.Warn, finding.Warn},
		"2 of theirs":                    {theirs, true, says(agents.ErrArgs), finding.Warn, finding.Warn},
		"no such agent":                  {theirs, false, none, finding.NeedsForce, finding.Warn},
		"6 of ours":                      {ours, false, says(agents.ErrConfigured), finding.Refuse, finding.Refuse},
		"5 of ours, alone":               {ours, true, says(agents.ErrInstalled), finding.NeedsForce, finding.Warn},
		"5 of ours, after another":       {ours, false, says(agents.ErrInstalled), finding.Warn, finding.Warn},
		"a unit that is nowhere":         {unit, true, none, finding.NeedsForce, finding.Warn},
		"the same after another":         {unit, false, none, finding.NeedsForce, finding.Warn},
		"no such interface, after it":    {ours, false, lasting, finding.NeedsForce, finding.Warn},
		"a warning":                      {ours, true, says(agents.OK), finding.Warn, finding.Warn},
	} {
		c := Case{Resource: "r", Agent: x.agent, Alone: x.alone, Answers: map[string]Answer{"n1": x.answer, "n2": x.answer}}
		if got := Judge([]Case{c}); len(got) != 1 || got[0].Level != x.want || !strings.HasPrefix(got[0].Text, "n1, n2: ") {
			t.Errorf("%s: %+v, want %v", name, got, x.want)
		}
		c.Answers["n3"] = Answer{Status: agents.Done}
		if got := Judge([]Case{c}); got[0].Level != x.elsewise {
			t.Errorf("%s, and well on n3: %+v, want %v", name, got, x.elsewise)
		}
	}
}

func TestWhoNeedsOthers(t *testing.T) {
	one := func(id string) policy.Resource { return policy.Resource{ID: id, Kind: policy.Primitive} }
	made := one("made")
	made.Template = "t"
	c := &policy.Config{
		Resources: []policy.Resource{
			{ID: "g", Kind: policy.Group, Children: []policy.Resource{one("first"), one("second")}},
			{ID: "c", Kind: policy.Clone, Children: []policy.Resource{one("inside")}},
			one("alone"), one("then"), one("with"), one("tagged"), made,
		},
		Tags: []policy.Tag{{ID: "tag", Members: []string{"tagged"}}},
		Constraints: []policy.Constraint{
			{Order: &policy.Order{First: "alone", Then: "then"}},
			{Colocation: &policy.Colocation{Resource: "with", With: "alone"}},
			{Order: &policy.Order{First: "alone", Then: "c"}},
			{Colocation: &policy.Colocation{Sets: []policy.ResourceSet{{Resources: []string{"tag", "t"}}}}},
		},
	}
	want := []string{"inside", "made", "second", "tagged", "then", "with"}
	if diff := cmp.Diff(want, slices.Sorted(maps.Keys(startNeeds(c).after))); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestWhatStartsBeforeItsPartnerDoesNotNeedIt(t *testing.T) {
	c := &policy.Config{
		Resources: []policy.Resource{{ID: "lb", Kind: policy.Primitive}, {ID: "ip", Kind: policy.Primitive}},
		Constraints: []policy.Constraint{
			{Colocation: &policy.Colocation{Resource: "lb", With: "ip"}}, {Order: &policy.Order{First: "lb", Then: "ip"}},
		},
	}
	if got := startNeeds(c); !got.alone("lb") || got.alone("ip") {
		t.Error(got)
	}
}

func TestARunningFileSystemGetsNoDiskThatIsMountedElsewhere(t *testing.T) {
	for want, active := range map[finding.Level]map[string]bool{finding.NeedsForce: {"n1": true}, finding.Warn: nil} {
		found := Judge([]Case{{
			Resource: "data", Agent: agents.Spec{Class: agents.BuiltIn, Type: "filesystem"}, Alone: true, Active: active,
			Answers: map[string]Answer{"n1": {Status: agents.Done}, "n2": {Status: agents.Done, Code: agents.ErrGeneric, Reason: "in use", Aside: true}},
		}})
		if len(found) != 1 || found[0].Level != want {
			t.Errorf("active on %v: %+v", active, found)
		}
	}
}
