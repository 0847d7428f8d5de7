package configure

import (
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// Each rollback goes one step further back, also past what was changed between two of them.
func TestEachRollbackGoesFurtherBack(t *testing.T) {
	for _, c := range []struct {
		comments []string // of versions 1, 2, …
		want     int64
	}{
		{[]string{""}, 0},
		{[]string{"", ""}, 1},
		{[]string{"set 1", "set 2", "set 3"}, 2},
		{[]string{"set 1", "set 2", "set 3", "rollback to version 2"}, 1},
		{[]string{"set 1", "set 2", "set 3", "rollback to version 2", "rollback to version 1"}, 0},
		{[]string{"set 1", "set 2", "set 3", "rollback to version 2", "set 5"}, 4},
		{[]string{"set 1", "set 2", "set 3", "rollback to version 2", "set 5", "rollback to version 4"}, 1},
		{[]string{"set 1", "set 2", "rollback to version 9"}, 2}, // somebody wrote that by hand
	} {
		var versions []api.ConfigInfo
		for i, comment := range c.comments {
			versions = append([]api.ConfigInfo{{Version: int64(i + 1), Comment: comment}}, versions...)
		}
		if got := versionBefore(versions, int64(len(versions))); got != c.want {
			t.Errorf("after %s: %d, want %d", fmt.Sprintf("%q", c.comments), got, c.want)
		}
	}
}

// After a rollback to the oldest version, the next one says how to take that back.
func TestRollbackFromTheOldest(t *testing.T) {
	versions := []api.ConfigInfo{{Version: 3, Comment: "rollback to version 1"}, {Version: 2}, {Version: 1}}
	if err := noEarlier(versions, 3); err.Error() != "already rolled back to version 1, which is the oldest version: 'crm rollback 2' undoes the rollback" {
		t.Error(err)
	}
	if err := noEarlier(versions[2:], 1); err.Error() != "there is no earlier configuration: see 'crm history versions'" {
		t.Error(err)
	}
}
