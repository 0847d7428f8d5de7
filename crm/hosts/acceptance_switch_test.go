package hosts_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// TestADatabaseSwitchIsToldInFull: the plan and the command name the move of the readers' address,
// and a crash is one failure.
func TestADatabaseSwitchIsToldInFull(t *testing.T) {
	alongside(t)
	c, db := postgresCluster(t, 3, "sync")
	c.await("a primary with replicas", 90*time.Second, db.ready)
	crm := func(args ...string) string {
		return mustExec(t, c.lab, "n1", append([]string{"crm", "-y"}, args...)...)
	}

	// Readers go to the replica that takes over.
	primary := c.promoted("db")
	promotes := regexp.MustCompile(`(n\d) +promote db`).FindStringSubmatch(crm("plan", "--if", "node-standby="+primary))
	if promotes == nil {
		t.Fatal("no replica would be promoted")
	}
	next := promotes[1]
	if !strings.Contains(crm("resource", "locate", "db_read_ip"), "running on: "+next) {
		crm("resource", "move", "db_read_ip", next)
	}
	plan := crm("plan", "--if", "node-standby="+primary)
	readers := regexp.MustCompile(`Moves: .*db_read_ip \(` + next + ` -> (n\d)\)`).FindStringSubmatch(plan)
	if readers == nil {
		t.Fatalf("the plan leaves the readers out:\n%s", plan)
	}
	if done := crm("node", "standby", primary); !strings.Contains(done, "stop db_read_ip on "+next) || !strings.Contains(done, "start db_read_ip on "+readers[1]) {
		t.Errorf("planned:\n%s\ndone:\n%s", plan, done)
	}

	c.befall(db, processKilled, next)
	var history string
	c.await("the restart", 90*time.Second, func(*api.Status) bool {
		history = crm("history", "--since", "5min")
		return strings.Contains(history, "started db on "+next+": it had failed")
	})
	if strings.Count(history, "db failed on") != 1 || strings.Count(history, "the server has exited") != 1 {
		t.Errorf("one crash is told as:\n%s", history)
	}
}
