package mariadb

import (
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// A monitor finds a stopped replication without the watch.
func replicationIsStopped(t *testing.T, replica, primary *instance, _ *members) {
	primary.sql(t, "CREATE DATABASE twice", "CREATE TABLE twice.t (id int PRIMARY KEY)")
	until(t, "the replica follows", func() bool {
		return replica.answers(t, "SELECT COUNT(*) FROM information_schema.tables WHERE table_schema='twice'") == "1"
	})
	replica.unwatch()
	replica.sql(t, "SET STATEMENT sql_log_bin=0 FOR INSERT INTO twice.t VALUES (1)")
	primary.sql(t, "INSERT INTO twice.t VALUES (1)")
	replica.comesTo(t, replica.req, agents.Degraded, "the replication has stopped")
	replica.sql(t, "SET STATEMENT sql_log_bin=0 FOR DELETE FROM twice.t", "START SLAVE")
	replica.comesTo(t, replica.req, agents.OK, "")
	replica.sql(t, "STOP SLAVE")
	replica.comesTo(t, replica.req, agents.Degraded, "receives nothing from n2")
	replica.watch()
	replica.comesTo(t, replica.req, agents.OK, "")
}
