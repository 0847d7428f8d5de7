package mariadb

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestTrialCommits(t *testing.T) {
	servers, all := newServers(t, 2)
	replicate(t, servers, all)
	primary, replica := servers[0], servers[1]
	const logged = "SELECT @@gtid_binlog_pos"
	before := primary.answers(t, logged)
	primary.does(t, primary.req, agents.Monitor, agents.RunningMaster, "")
	replica.catchesUp(t, primary)
	if replica.answers(t, logged) == before || replica.answers(t, "SELECT COUNT(*) FROM mysql.innodb_table_stats WHERE table_name = 'holdfast_trial'") != "0" {
		t.Error("the trial has not reached the replica, or has left a row")
	}

	// This stage of a backup admits statements, and blocks their commits.
	primary.client(t, "BACKUP STAGE START", "BACKUP STAGE BLOCK_COMMIT")
	primary.does(t, primary.req, agents.Monitor, agents.DegradedMaster, "trial commit has not finished")
	primary.unwatch()
	began := time.Now()
	primary.does(t, primary.req, agents.Demote, agents.OK, "")
	testenv.Within(t, "the demotion", time.Since(began), 2*time.Second)

	primary.logIn(t, "")
	before = primary.answers(t, logged)
	if primary.sql(t, trialCommit); primary.answers(t, logged) != before {
		t.Error("a late trial has written to a demoted server")
	}
}
