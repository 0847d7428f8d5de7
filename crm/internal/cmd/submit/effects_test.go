package submit

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestMoving: what leaves a node for another one is said in one line; what only starts
// or ends somewhere is no move.
func TestMoving(t *testing.T) {
	at := func(places string) (out []policy.Placement) {
		for node := range strings.FieldsSeq(places) {
			node, isPromoted := strings.CutSuffix(node, "*")
			role := policy.RoleStarted
			if isPromoted {
				role = policy.RolePromoted
			}
			out = append(out, policy.Placement{Node: node, Role: role})
		}
		return out
	}
	for _, x := range []struct{ name, from, to, want string }{
		{"service", "n3", "n2", "service (n3 -> n2)"},
		{"clone", "n1 n2", "n2 n3", "clone (n1 -> n3)"},
		{"more", "n1 n2", "n1 n2 n3", ""},
		{"fewer", "n1 n2", "n1", ""},
		{"starts", "", "n1", ""},
		{"ends", "n1", "", ""},
		{"database", "n1* n2", "n1 n2*", "database Promoted (n1 -> n2)"},
		{"promoted", "n1 n2", "n1 n2*", ""},
	} {
		p := &api.Plan{Moves: []api.Movement{{Resource: x.name, From: at(x.from), To: at(x.to)}}}
		if got := strings.Join(moving(p), "; "); got != x.want {
			t.Errorf("%s from %q to %q: %q, want %q", x.name, x.from, x.to, got, x.want)
		}
	}
}

func TestARenameReadsAsARestart(t *testing.T) {
	at := []policy.Placement{{Node: "n1"}}
	p := &api.Plan{Moves: []api.Movement{{Resource: "app", From: at}, {Resource: "shop", To: at}}, Renamed: map[string]string{"app": "shop"}}
	if got := strings.Join(effects(p), "\n"); got != "Stops, and starts under a new name: app -> shop" {
		t.Error(got)
	}
}

func TestOnlyAMovingFenceDeviceNeedsNoQuestion(t *testing.T) {
	all, to := []api.Resource{{ID: "power", Agent: "stonith:ipmi"}, {ID: "web", Agent: "vip"}}, []policy.Placement{{Node: "n2"}}
	if !deviceMoves(all, "power", to) || deviceMoves(all, "power", nil) || deviceMoves(all, "web", to) {
		t.Error("a device that moves needs no question; one that stops does, and so does a service that moves")
	}
}
