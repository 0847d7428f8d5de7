package api

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestARestoreWarnsOfAPrimaryFromTheBackup(t *testing.T) {
	c := &policy.Config{Resources: []policy.Resource{{ID: "db", Type: "postgres"}}}
	recorded := &state.State{Attributes: map[string]string{"postgres-db": "{}"}}
	if rebuilt, same := oldPrimaries(recorded, state.New(), c), oldPrimaries(recorded, recorded, c); len(rebuilt) != 1 || len(same) != 0 {
		t.Errorf("in a new cluster: %q; in the same one: %q", rebuilt, same)
	}
}
