package engine_test

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/mysql"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated/engine"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func (m *machine) awaitHealthyPrimary() {
	m.Helper()
	m.await("the primary is healthy", func() bool { return m.try(agents.Monitor).Code == agents.RunningMaster })
}

// A paused replica keeps its link, and answers the primary's pings.
func TestRedisTrialCommits(t *testing.T) {
	eachRedis(t, func(t *testing.T, n1, n2 *machine) {
		files := n1.site.dialect.(engine.Forgetful)
		before := files.Progress(n1.data)
		must(t, n2.run("CLIENT PAUSE 600000 WRITE"))
		n1.awaitReason("n2 is connected, but has not received")
		must(t, n2.run("CLIENT UNPAUSE"))
		n1.awaitHealthyPrimary()
		if files.Progress(n1.data) != before {
			t.Error("the trials have changed the data files")
		}
	})
}

func TestMySQLTrialCommits(t *testing.T) {
	all := machines(t, mysql.Dialect{}, 2)
	n1, n2 := all[0], all[1]
	executed := func(m *machine) string {
		values, err := m.query("SELECT @@gtid_executed")
		must(t, err)
		return values[0]
	}

	// If the primary has lost only trials, its replica returns without an operator.
	n1.snapshot()
	before := executed(n1)
	n1.awaitHealthyPrimary()
	n2.await("the trial has arrived", func() bool { return executed(n2) != before })
	n2.powerOff()
	n1.revert()
	n1.req.Params["replication"] = "strict"
	n1.start()
	n1.do(agents.Promote)
	n2.start()
	n2.awaitSuccessor()
	n1.await("the positions are equal", func() bool { return executed(n1) == executed(n2) })
	n1.awaitHealthyPrimary()

	must(t, n1.run("SET GLOBAL rpl_semi_sync_source_wait_for_replica_count=2"))
	n1.awaitReason("trial commit has not finished")
	n1.unwatch()
	began := time.Now()
	if result := n1.try(agents.Demote); result.Code != agents.OK || result.Reason != "" {
		t.Error("the waiting commit has hindered the demotion:", result)
	}
	testenv.Within(t, "the demotion", time.Since(began), 2*time.Second)
	n2.do(agents.Promote)
	n1.start()
	n1.awaitSuccessor()
	n2.awaitHealthyPrimary()
}
