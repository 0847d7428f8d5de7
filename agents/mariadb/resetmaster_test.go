package mariadb

import (
	"os"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// The primary, which was a replica before, gets RESET MASTER. Its replica may take over once it is
// copied anew and not before, and a demotion leaves the primary at its true position.
func resetMaster(t *testing.T, replica, primary *instance, all *members) {
	whole := func() bool {
		return strings.Contains(all.Attribute("", "mariadb-"+primary.req.Resource), `"whole":true`)
	}
	replica.unwatch()
	replica.does(t, replica.req, agents.Stop, agents.OK, "")
	testenv.Await(t, "the primary goes on alone", func() bool { return !whole() })
	old, err := primary.admin.primaryPosition(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the binary log is reset", func() bool { return primary.admin.exec(t.Context(), "RESET MASTER") == nil })
	primary.sql(t, "CREATE DATABASE later")
	if !primary.admin.anyAhead(t.Context(), []other{{peer: peer{at: old}}}) {
		t.Error("a replica from before the reset counts as one that has all commits")
	}
	if err := os.RemoveAll(replica.req.Params["data"]); err != nil {
		t.Fatal(err)
	}
	replica.does(t, replica.req, agents.Start, agents.OK, "")
	replica.watch()
	testenv.Await(t, "the new copy may take over", whole)
	primary.unwatch()
	primary.does(t, primary.req, agents.Demote, agents.OK, "")
	if score := all.Attribute(primary.req.Node, "master-"+primary.req.Resource); score != "" {
		t.Errorf("the demoted server keeps the score %s", score)
	}
	if got, want := primary.answers(t, "SELECT @@gtid_current_pos"), primary.answers(t, "SELECT @@gtid_binlog_pos"); got != want {
		t.Errorf("the demoted server would follow from %s, and is at %s", got, want)
	}
	primary.does(t, primary.req, agents.Promote, agents.OK, "")
	primary.watch()
	primary.logIn(t, "")
	replica.logIn(t, "")
	testenv.Await(t, "the replica may take over again", whole)
}
