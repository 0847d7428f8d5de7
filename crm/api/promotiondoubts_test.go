package api

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/change/follow"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// withRedis is a daemon whose nodes have the agent for Redis, too.
type withRedis struct{ *fakeDaemon }

func (f withRedis) Describe(ctx context.Context, node, agent string) (*agents.Metadata, error) {
	if agent == "ocf:heartbeat:redis" {
		return &agents.Metadata{Name: "redis"}, nil
	}
	return f.fakeDaemon.Describe(ctx, node, agent)
}

// withPrimary is a promotable db of some agent, with its address, that is promoted on n1.
func withPrimary(t *testing.T, agent, addressMeta string) (*fakeDaemon, *Client) {
	t.Helper()
	f := newFakeDaemon(t, "n1", "n2")
	c := serve(t, withRedis{f})
	_, err := c.Commit(t.Context(), document(`
options { fencing-enabled = false }
resource "`+agent+`" "db" {
  promotable {}
}
resource "process" "address" {
  command = "/bin/address"
  with    = [db.Promoted]
  `+addressMeta+`
}
`))
	if err != nil {
		t.Fatal(err)
	}
	f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: "n1", Name: "master-db", Value: "1000"}})
	f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: "n2", Name: "master-db", Value: "1"}})
	return f, c
}

// degrade lets the last result of db on a node be "degraded".
func (f *fakeDaemon) degrade(node, why string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.state.Nodes[node].History["db"].Records["db_monitor_10000"] = policy.OpRecord{
		ID: "db_monitor_10000", Operation: policy.TaskMonitor, IntervalMS: 10000, CallID: int64(f.state.Index) + 1, RC: 190, ExitReason: why,
	}
}

func TestStandbyBesideADegradedReplica(t *testing.T) {
	f, c := withPrimary(t, "ocf:heartbeat:OnN2", "")
	f.degrade("n2", "the password has expired")
	if st, err := c.Status(t.Context()); err != nil || strings.Contains(strings.Join(st.Reasons, "\n"), "failed on") {
		t.Errorf("a degraded instance counts as failed: %v", err)
	}
	_, err := c.Node(t.Context(), "n1", "standby", NodeRequest{}, false)
	if kindOf(err) != Unsafe || !strings.Contains(err.Error(), "promotion may fail: the password has expired") {
		t.Errorf("standby of the primary: %v", err)
	}
	if _, err := c.Node(t.Context(), "n2", "standby", NodeRequest{}, true); err != nil {
		t.Errorf("standby of the replica: %v", err)
	}
	if _, err := c.Node(t.Context(), "n1", "standby", NodeRequest{Force: true}, true); err != nil {
		t.Errorf("with force: %v", err)
	}
}

func TestNoRestartOfWhatWouldNotStart(t *testing.T) {
	f, c := withPrimary(t, "ocf:heartbeat:OnN2", "")
	f.degrade("n2", "line 7 has a typo: the server "+agents.CannotRestart)
	_, err := c.Resource(t.Context(), "db", "restart", ResourceRequest{}, false)
	if kindOf(err) != NotApplicable || !strings.Contains(err.Error(), "on n2 reported: line 7") {
		t.Errorf("restart: %v", err)
	}
}

// Redis's agent leaves the higher score on the first primary. The move is not refused for that.
func TestAMoveAgainstFixedScores(t *testing.T) {
	f, c := withPrimary(t, "ocf:heartbeat:redis", "")
	d, err := f.Decision(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	for node, reports := range map[string]int{"n1": 0, "n2": 1} {
		if got := follow.WentBack(f.State(), d, state.Move{Resource: "db-clone", Node: node}); len(got) != reports {
			t.Errorf("after a move to %s: %v", node, got)
		}
	}

	if _, err := c.Resource(t.Context(), "db", "move", ResourceRequest{}, false); err != nil {
		t.Error(err)
	}
}

func TestNoPlannedSwitchToAReplicaThatIsBehind(t *testing.T) {
	f, c, _ := withDatabase(t)
	f.executePlan()
	for _, x := range []struct {
		what           string
		answer         precheck.Answer
		force, refused bool
	}{
		{"behind", precheck.Answer{Behind: true}, false, true},
		{"forced", precheck.Answer{Behind: true}, true, false},
		{"caught up", precheck.Answer{}, false, false},
	} {
		f.mu.Lock()
		f.says = func(string, precheck.Question) (precheck.Answer, error) { return x.answer, nil }
		f.mu.Unlock()
		_, standby := c.Node(t.Context(), "n1", "standby", NodeRequest{Force: x.force}, true)
		_, ban := c.Resource(t.Context(), "db", "ban", ResourceRequest{Node: "n1", Force: x.force}, true)
		_, move := c.Resource(t.Context(), "db", "move", ResourceRequest{Force: x.force}, true)
		for verb, err := range map[string]error{"standby": standby, "ban": ban, "move": move} {
			if (err != nil) != x.refused || err != nil && (kindOf(err) != Unsafe || !strings.Contains(err.Error(), "db on n2 is still applying")) {
				t.Errorf("%s, %s: %v", x.what, verb, err)
			}
		}
		if _, err := c.Node(t.Context(), "n3", "standby", NodeRequest{}, true); err != nil {
			t.Errorf("%s, standby of a replica: %v", x.what, err)
		}
	}
}

func TestNoChangeSwitchesToAReplicaThatIsBehind(t *testing.T) {
	f, c, _ := withDatabase(t)
	f.executePlan()
	f.mu.Lock()
	f.says = func(string, precheck.Question) (precheck.Answer, error) { return precheck.Answer{Behind: true}, nil }
	f.mu.Unlock()
	change := document(f.State().Config.Documents[0].Text + `location "away" {
  resource = db
  node     = "n1"
  score    = "-INFINITY"
}
`)
	change.Base = f.State().Config.Version
	if _, err := c.Commit(t.Context(), change); err == nil || !strings.Contains(err.Error(), "db on n2 is still applying") {
		t.Fatal(err)
	}
	change.Force = true
	if _, err := c.Commit(t.Context(), change); err != nil {
		t.Error(err)
	}
}

func TestMoveOfAPrimarysAddress(t *testing.T) {
	_, c := withPrimary(t, "ocf:heartbeat:OnN2", "")
	_, err := c.Resource(t.Context(), "address", "move", ResourceRequest{Node: "n2"}, true)
	if err == nil || !strings.Contains(err.Error(), "'crm resource move db-clone n2'") || strings.Contains(err.Error(), "resource prefer") {
		t.Error(err)
	}
}
