package policy

import (
	"strings"
	"testing"
	"time"
)

// Two resources are kept apart. Explained is the one that chooses first, and gives way to
// where the other one wants to be.
func TestExplainWhatIsKeptApart(t *testing.T) {
	in, online, member := "true", "online", "member"
	node := func(id string) NodeState {
		return NodeState{ID: id, Name: id, InCCM: &in, Online: &online, Join: &member, Expected: &member}
	}
	dummy := func(id string) Resource {
		return Resource{ID: id, Kind: Primitive, Class: "ocf", Provider: "pacemaker", Type: "Dummy"}
	}
	x, err := Explain(Input{
		Now: time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC),
		Config: &Config{
			Options: []NVSet{{Pairs: []Pair{{Name: "fencing-enabled", Value: "false"}}}},
			Nodes:   []Node{{ID: "n1", Name: "n1"}, {ID: "n2", Name: "n2"}}, Resources: []Resource{dummy("d1"), dummy("d2")},
			Constraints: []Constraint{
				{Location: &Location{ID: "d2-prefers", Resource: "d2", Node: "n1", Score: "500"}},
				{Colocation: &Colocation{ID: "apart", Resource: "d2", With: "d1", Score: "-INFINITY"}},
			},
		},
		Status: &Status{Quorum: true, Nodes: []NodeState{node("n1"), node("n2")}},
	}, "d1", "")
	if err != nil {
		t.Fatal(err)
	}
	text := x.String()
	if !strings.Contains(text, "d2, which is kept apart from this resource, prefers this node, due to colocation apart") || strings.Contains(text, "is colocated with this resource") {
		t.Errorf("%s", text)
	}
}
