package policy

import (
	"strings"
	"testing"
)

func TestALoopThatOnlyARecoveryMeets(t *testing.T) {
	awaits := &Order{ID: "awaits", First: "proxy", Then: "front", ThenAction: TaskStop, Kind: "Optional", Symmetrical: "false"}
	for name, x := range map[string]struct {
		after Order
		loops int
	}{
		"the group follows":   {Order{First: "proxy", Then: "front"}, 1},
		"a member follows":    {Order{First: "proxy", Then: "ip"}, 1},
		"only when it starts": {Order{First: "proxy", Then: "front", Symmetrical: "false"}, 0},
		"the other way round": {Order{First: "front", Then: "proxy"}, 0},
	} {
		x.after.ID = "after"
		found := OrderLoops(&Config{
			Resources:   []Resource{{ID: "proxy", Kind: Primitive}, {ID: "front", Kind: Group, Children: []Resource{{ID: "ip", Kind: Primitive}}}},
			Constraints: []Constraint{{Order: &x.after}, {Order: awaits}},
		})
		if len(found) != x.loops || x.loops > 0 && !strings.HasPrefix(found[0].Text, "after, awaits deadlock when proxy") {
			t.Errorf("%s: %v", name, found)
		}
	}
}

func TestALoopThroughAPromotion(t *testing.T) {
	for first, loops := range map[string]int{"ip": 1, "disk": 0} {
		found := OrderLoops(&Config{
			Resources: []Resource{{ID: "db", Kind: Clone}, {ID: "ip", Kind: Primitive}, {ID: "disk", Kind: Primitive}},
			Constraints: []Constraint{
				{Order: &Order{ID: "a", First: "db", FirstAction: TaskPromote, Then: "ip", ThenAction: TaskStart}},
				{Order: &Order{ID: "b", First: first, Then: "db"}},
			},
		})
		if len(found) != loops {
			t.Errorf("after %s: %v", first, found)
		}
	}
}

func TestACloneThatWaitsForItsPrimarysAddress(t *testing.T) {
	for then, loops := range map[string]int{TaskStart: 1, TaskPromote: 0} {
		found := OrderLoops(&Config{
			Resources: []Resource{{ID: "db", Kind: Clone}, {ID: "ip", Kind: Primitive}},
			Constraints: []Constraint{
				{Colocation: &Colocation{ID: "a", Resource: "ip", With: "db", WithRole: "Promoted", Score: "INFINITY"}},
				{Order: &Order{ID: "b", First: "ip", Then: "db", ThenAction: then}},
			},
		})
		if len(found) != loops {
			t.Errorf("%s after the address: %v", then, found)
		}
	}
}
