package precheck

import (
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestADatabaseBringsNoProgram(t *testing.T) {
	db := &policy.Resource{Class: agents.BuiltIn, Type: "postgres", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "data", Value: "/srv/pg"}}}}}
	for path, want := range map[string]bool{"/opt/worker.py": false, "/srv/pg/log": true, "/run/postgresql": true} {
		if got := mayBring([]*policy.Resource{db}, []string{path}); got != want {
			t.Errorf("%s: %t", path, got)
		}
	}
}
