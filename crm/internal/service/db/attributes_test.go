package db

import (
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestOnlyPostgreSQLLeavesItsReadersAtADemotion(t *testing.T) {
	for agent, want := range map[string]bool{"postgres": true, "mariadb": false} {
		r := &policy.Resource{ID: "db", Class: "holdfast", Type: agent}
		if _, changes := ReportedAfter(policy.TaskDemote, r)["db-serves"]; changes != want {
			t.Errorf("%s: the attribute changes: %v", agent, changes)
		}
	}
}
