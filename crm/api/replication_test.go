package api

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbrules"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestStatusNamesTheSynchronousReplica(t *testing.T) {
	for _, x := range []struct{ mode, record, want string }{
		{"sync", `{"primary":"n1","may":["n2"]}`, "synchronous replica on n2"},
		{"sync", `{"primary":"n1"}`, "no replica may take over"},
		{"async", `{"primary":"n1","may":["n2"]}`, "asynchronous; may take over: n2"},
		{"sync", `{"primary":"n1","may":["n2","n3"]}`, "synchronous replicas on n2, n3 (a commit waits for all of them)"},
		{"sync", `{"primary":"n1","with":["n2/a","n3/c"],"whole":true}`, "synchronous replicas on n2, n3 (a commit waits for one of them)"},
		{"sync", `{"primary":"n1","with":["n2/a","n4/d"],"whole":true}`, "synchronous replica on n2"}, // n4 follows nobody
		{"strict", `{"primary":"n1","with":["n3/ended"],"whole":true}`, "no replica may take over"},
		{"sync", `{"primary":"n1","with":["n2/a","n3/ended"],"whole":true}`, "no replica may take over"},
		{"sync", `{"primary":"n1","with":["n2/a"]}`, "no replica may take over"},
	} {
		c := &policy.Resource{ID: "db", Type: "mariadb", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "replication", Value: x.mode}}}}}
		st := &state.State{Attributes: map[string]string{"mariadb-db": x.record}, Nodes: map[string]*state.Node{
			"n2": {Attributes: map[string]string{"db-server": "a"}},
			"n3": {Attributes: map[string]string{"db-server": "c"}},
			"n4": {Attributes: map[string]string{"db-server": "d", "db-detached": "yes"}},
		}}
		if got := db.ReadReplication(st, c).String(); got != "db: primary on n1, "+x.want {
			t.Errorf("%s, %s: %s", x.mode, x.record, got)
		}
	}
}

func TestARefusedMoveNamesWhoMayTakeOver(t *testing.T) {
	st := &state.State{Attributes: map[string]string{"postgres-db": `{"primary":"n1","may":["n2"]}`}}
	st.Config.Policy = &policy.Config{Resources: []policy.Resource{{ID: "db-clone", Kind: policy.Clone, Children: []policy.Resource{{ID: "db", Type: "postgres"}}}}}
	if to2, to3 := db.WhoMayTakeOver(st, "db-clone", "n2"), db.WhoMayTakeOver(st, "db-clone", "n3"); to2 != "" || !strings.HasPrefix(to3, "only n2 may") {
		t.Errorf("to n2: %q; to n3: %q", to2, to3)
	}
	st.Attributes["postgres-db"] = `{"primary":"n1"}`
	if why := db.WhoMayTakeOver(st, "db-clone", "n3"); !strings.Contains(why, "normal just after a promotion") {
		t.Errorf("just after a promotion: %q", why)
	}
}

func TestTheLastReplicaOfAStrictDatabase(t *testing.T) {
	all := []policy.Placement{{Node: "n1", Role: policy.RolePromoted}, {Node: "n2"}, {Node: "n3"}}
	for _, x := range []struct {
		mode       string
		left, want int
	}{{"strict", 2, 0}, {"strict", 1, 1}, {"strict", 0, 0}, {"sync", 1, 0}} {
		st := &state.State{}
		st.Config.Policy = &policy.Config{Resources: []policy.Resource{{
			ID: "db", Class: "holdfast", Type: "postgres", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "replication", Value: x.mode}}}},
		}}}
		if got := judged(dbrules.WritesStall, st, []Movement{{Resource: "db", From: all, To: all[:x.left]}}); len(got) != x.want {
			t.Errorf("%+v: %q", x, got)
		}
	}
}

// withPostgres is a daemon that has that agent, with the parameters of any fake one.
type withPostgres struct{ *fakeDaemon }

func (f withPostgres) Agents() AgentSource { return f }

func (withPostgres) AgentNames(context.Context) []string {
	return []string{"holdfast:postgres", "holdfast:process"}
}

// withDatabase has its primary on n1, and the synchronous replica on n2.
func withDatabase(t *testing.T) (*fakeDaemon, *Client, func(node, name, value string)) {
	f := newFakeDaemon(t, "n1", "n2", "n3")
	c := serve(t, withPostgres{f})
	if _, err := c.Commit(t.Context(), document(`
options { fencing-enabled = false }
resource "postgres" "db" {
  command = "any"
  promotable {}
}
`)); err != nil {
		t.Fatal(err)
	}
	set := func(node, name, value string) {
		f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: name, Value: value, Lasting: node == ""}})
	}
	set("n1", "master-db", "1000")
	set("n2", "master-db", "800")
	set("", "postgres-db", `{"primary":"n1","may":["n2"]}`)
	return f, c, set
}

func TestThePrimaryStaysWhileNoReplicaMayTakeOver(t *testing.T) {
	_, c, set := withDatabase(t)
	standby := func(node string, force, dry bool) error {
		_, err := c.Node(t.Context(), node, "standby", NodeRequest{Force: force}, dry)
		return err
	}
	set("n3", "master-db", "800") // out of date
	if err := errors.Join(standby("n1", false, true), standby("n2", false, false)); err != nil {
		t.Fatalf("with a synchronous replica: %v", err)
	}

	_, ban := c.Resource(t.Context(), "db", "ban", ResourceRequest{Node: "n1"}, true)
	_, move := c.Resource(t.Context(), "db", "move", ResourceRequest{Node: "n3"}, true)
	for verb, err := range map[string]error{"standby": standby("n1", false, true), "ban": ban, "move": move} {
		if kindOf(err) != Unsafe || !strings.Contains(err.Error(), "may take over from n1") {
			t.Errorf("%s after that replica has gone: %v", verb, err)
		}
	}
	if err := standby("n1", true, true); err != nil {
		t.Errorf("with force: %v", err)
	}

	set("", "postgres-db", `{"primary":"n1","may":["n3"]}`)
	if err := errors.Join(standby("n1", false, true), standby("n3", false, false), standby("n1", false, false)); err != nil {
		t.Errorf("with the next replica, and on the last node: %v", err)
	}
}

// The record names a replica, and its agent will not have it promoted.
func TestThePrimaryStaysWhileItsReplicaIsUnfit(t *testing.T) {
	f, c, set := withDatabase(t)
	set("n2", "master-db", "")
	if _, err := c.Node(t.Context(), "n1", "standby", NodeRequest{}, true); err != nil {
		t.Errorf("while the score is about to come: %v", err)
	}
	f.degrade("n2", "root can not log in")
	if _, err := c.Node(t.Context(), "n1", "standby", NodeRequest{}, true); kindOf(err) != Unsafe {
		t.Errorf("standby: %v", err)
	}
	if st, err := c.Status(t.Context()); err != nil || len(st.NoTakeover) != 1 || len(st.Replication) != 1 || st.Replication[0].Replicas != nil {
		t.Errorf("status: %+v, %v", st, err)
	}
}

func TestAMoveMakesItsReplicaSynchronous(t *testing.T) {
	movesToN3(t, "move", ResourceRequest{Node: "n3"})
	movesToN3(t, "prefer", ResourceRequest{Node: "n3", Score: "INFINITY", For: 600})
}

func movesToN3(t *testing.T, verb string, req ResourceRequest) {
	f, c, set := withDatabase(t)
	set("n3", "db-serves", "yes")
	dry, err := c.Resource(t.Context(), "db", "move", ResourceRequest{Node: "n3"}, true)
	if err != nil || !strings.Contains(fmt.Sprint(dry.Plan.Moves), "n3 Promoted") || f.State().Nodes["n3"].Attributes["db-wanted"] != "" {
		t.Fatalf("a preview: %+v, %v", dry, err)
	}
	moved := make(chan error)
	go func() {
		_, err := c.Resource(t.Context(), "db", verb, req, false)
		moved <- err
	}()
	for changed := f.Changed(); f.State().Nodes["n3"].Attributes["db-wanted"] == ""; changed = f.Changed() {
		<-changed
	}
	set("", "postgres-db", `{"primary":"n1","may":["n3"]}`)
	set("n3", "master-db", "800")
	if err := <-moved; err != nil || f.State().Nodes["n3"].Attributes["db-wanted"] != "" {
		t.Errorf("%v; n3 has %v", err, f.State().Nodes["n3"].Attributes)
	}
}

func TestAPrimaryWithoutWritesIsCritical(t *testing.T) {
	f, _, set := withDatabase(t)
	set("n1", "db-stalled", "yes")
	set("n2", "db-stalled", "yes") // from its time as the primary
	f.degrade("n1", "commits wait")
	f.degrade("n2", "a flaw")
	if found := slices.DeleteFunc(new(health.Reporter).Status(f, time.Now()).Findings, func(f Finding) bool { return f.Kind != FindingDegraded }); len(found) != 2 || !found[0].Critical || found[1].Critical {
		t.Errorf("%+v", found)
	}
}
