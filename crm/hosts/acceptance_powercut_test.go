package hosts_test

import (
	"testing"
	"time"
)

// TestPowerCut: a database that was set up by the manual comes back by itself after all hosts have
// lost power, fails over three times, and keeps every confirmed row. 'make versions' runs it with
// each tested version.
func TestPowerCut(t *testing.T) {
	if !full() && hostsRoot() == "" {
		t.Skip("left out: needs HOLDFAST_ACCEPTANCE=full or HOLDFAST_HOSTS_ROOT")
	}
	story := func(c *cluster, db *database) {
		db.mishaps = []mishap{{powerCut, 30 * time.Second}, {hostKilled, 8 * time.Second}, {cutOff, 8 * time.Second}, {hostKilled, 8 * time.Second}}
		c.primaryFails(db)
	}
	t.Run("postgres", func(t *testing.T) { story(postgresCluster(t, 3, "sync")) })
	t.Run("mariadb", func(t *testing.T) { story(mariadbCluster(t, 3)) })
}
