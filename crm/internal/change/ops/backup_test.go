package ops

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestARestoreSaysHowADatabaseGetsItsPrimary(t *testing.T) {
	c := &policy.Config{Resources: []policy.Resource{{ID: "db", Class: "holdfast", Type: "postgres"}}}
	saved := &state.State{Attributes: map[string]string{"postgres-system-1": "db"}}
	afterRename := &state.State{Attributes: map[string]string{"postgres-system-1": "shop", "postgres-shop": "{}"}}
	if notes := unknownPrimaries([]string{"postgres-db"}, nil, c, saved, afterRename); strings.Contains(notes[0], "first =") {
		t.Error(notes)
	}
	if rebuilt, same := unknownPrimaries([]string{"postgres-db"}, nil, c, saved, &state.State{}), unknownPrimaries(nil, nil, c, saved, &state.State{}); !strings.Contains(rebuilt[0], "first =") || len(same) != 0 {
		t.Errorf("in a new cluster: %q; in the same one: %q", rebuilt, same)
	}
}

func TestARestoreWarnsOfNodesThatHaveNotJoined(t *testing.T) {
	saved := &state.State{Nodes: map[string]*state.Node{"n1": {}, "n2": {}}}
	now := &state.State{Nodes: map[string]*state.Node{"n1": {}}}
	if got := notJoinedYet(saved, now, true); len(got) != 1 || !strings.Contains(got[0], "yet: n2.") || notJoinedYet(saved, saved, true) != nil {
		t.Errorf("got %q", got)
	}
}
