package api

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// withWeb is a cluster of three nodes with web, and whatever else a text has.
func withWeb(t *testing.T, webHas, more string) (*fakeDaemon, *Client) {
	t.Helper()
	f := newFakeDaemon(t, "n1", "n2", "n3")
	c := serve(t, f)
	text := "options { fencing-enabled = false }\n" + `resource "process" "web" {` + "\ncommand = \"/bin/web\"\n" + webHas + "\n}\n" + more
	if _, err := c.Commit(t.Context(), document(text)); err != nil {
		t.Fatal(err)
	}
	return f, c
}

func TestStandbyAndBanAskTheOtherNodes(t *testing.T) {
	f, c := withWeb(t, "", "")
	for _, lacking := range [][]string{nil, {"n2"}, {"n3"}, {"n2", "n3"}} {
		f.says = func(node string, _ precheck.Question) (precheck.Answer, error) {
			if !slices.Contains(lacking, node) {
				return precheck.Answer{Status: agents.Done}, nil
			}
			return precheck.Answer{Status: agents.Done, Code: agents.ErrInstalled, Reason: "/bin/web is not on " + node, Lasting: true}, nil
		}
		_, standby := c.Node(t.Context(), "n1", "standby", NodeRequest{}, true)
		_, ban := c.Resource(t.Context(), "web", "ban", ResourceRequest{Node: "n1"}, true)
		for _, err := range []error{standby, ban} {
			refused := kindOf(err) == Unsafe && strings.Contains(err.Error(), "not on n2") && strings.Contains(err.Error(), "not on n3")
			if len(lacking) == 2 && !refused || len(lacking) < 2 && err != nil {
				t.Errorf("missing on %v: %v", lacking, err)
			}
		}
		plan, err := c.Plan(t.Context(), Candidate{Unchanged: true, If: []string{"node-standby=n1"}})
		if err != nil || strings.Contains(plan.Text(), "imagined-") || (len(plan.Down) > 0) != (len(lacking) == 2) || slices.ContainsFunc(plan.Placement, func(p policy.Placement) bool { return lookup.Active(p) && slices.Contains(lacking, p.Node) }) {
			t.Errorf("missing on %v, what if: %+v, %v", lacking, plan, err)
		}
		if _, err := c.Node(t.Context(), "n1", "standby", NodeRequest{Force: true}, true); err != nil {
			t.Errorf("missing on %v, with force: %v", lacking, err)
		}
		if _, err := c.Node(t.Context(), "n2", "standby", NodeRequest{}, true); err != nil {
			t.Errorf("missing on %v, standby of an idle node: %v", lacking, err)
		}
	}
}

func TestAMoveByTheTextAsksItsTargets(t *testing.T) {
	text := func(webHas string) Candidate {
		c := document("options { fencing-enabled = false }\nresource \"process\" \"web\" {\ncommand = \"/bin/web\"\n" + webHas + "\n}\n")
		c.Base = 1
		return c
	}
	f, c := withWeb(t, "", "")
	f.says = func(node string, _ precheck.Question) (precheck.Answer, error) {
		if node != "n3" {
			return precheck.Answer{Status: agents.Done}, nil
		}
		return precheck.Answer{Status: agents.Done, Code: agents.ErrInstalled, Reason: "/bin/web is not there", Lasting: true}, nil
	}
	plan, err := c.Plan(t.Context(), text("prefers = { n3 = 1000 }"))
	if err != nil || len(plan.Doubts) != 1 || !strings.Contains(plan.Doubts[0], "web would fail to start on n3") {
		t.Errorf("with another node left: %+v, %v", plan, err)
	}
	only := text("avoids = [n1, n2]")
	_, planned := c.Plan(t.Context(), only)
	_, committed := c.Commit(t.Context(), only)
	for _, err := range []error{planned, committed} {
		if kindOf(err) != Unsafe || !strings.Contains(err.Error(), "n3: /bin/web is not there") {
			t.Errorf("with no other node: %v", err)
		}
	}
	only.Force = true
	if _, err := c.Commit(t.Context(), only); err != nil {
		t.Errorf("with force: %v", err)
	}
}

func TestNoStandbyTowardsNodesWhereItHasFailed(t *testing.T) {
	f, c := withWeb(t, "", "")
	f.mu.Lock()
	for _, node := range []string{"n2", "n3"} {
		f.broken = map[string]bool{"web": true}
		f.step(policy.Action{ID: "start " + node, Kind: policy.ResourceAction, Task: policy.TaskStart, Resource: "web", Node: node, Class: "holdfast", Type: "process"})
		f.step(policy.Action{ID: "stop " + node, Kind: policy.ResourceAction, Task: policy.TaskStop, Resource: "web", Node: node, Class: "holdfast", Type: "process"})
	}
	f.broken = nil
	f.mu.Unlock()
	_, standby := c.Node(t.Context(), "n1", "standby", NodeRequest{}, false)
	_, ban := c.Resource(t.Context(), "web", "ban", ResourceRequest{Node: "n1"}, false)
	for _, err := range []error{standby, ban} {
		if kindOf(err) != Unsafe || !strings.Contains(err.Error(), "n2, n3: web has failed: no licence") {
			t.Errorf("got %v", err)
		}
	}
	if _, err := c.Resource(t.Context(), "web", "stop", ResourceRequest{}, true); err != nil {
		t.Error(err)
	}
	if _, err := c.Node(t.Context(), "n1", "standby", NodeRequest{Force: true}, false); err != nil {
		t.Error(err)
	}
}

func TestAStandbySaysWhoHasNotAnswered(t *testing.T) {
	f, c := withWeb(t, "", "")
	f.says = func(string, precheck.Question) (precheck.Answer, error) {
		return precheck.Answer{}, apitypes.Errorf(Timeout, "too slow")
	}
	for _, dry := range []bool{true, false} {
		change, err := c.Node(t.Context(), "n1", "standby", NodeRequest{}, dry)
		if err != nil || len(change.Notes) != 1 || !strings.Contains(change.Notes[0], "could not check whether n2") {
			t.Errorf("as a dry run %t: %+v, %v", dry, change, err)
		}
	}
}

func TestTheLastStandbySaysWhatStops(t *testing.T) {
	_, c := withWeb(t, "", "")
	for i, node := range []string{"n1", "n2", "n3"} {
		change, err := c.Node(t.Context(), node, "standby", NodeRequest{}, false)
		if err != nil {
			t.Fatal(err)
		}
		if said := strings.Contains(strings.Join(change.Notes, "\n"), "no other node may run web"); said != (i == 2) {
			t.Errorf("%s: %q", node, change.Notes)
		}
	}
}

func TestARefusedMoveNamesItsCause(t *testing.T) {
	location := func(id, score string) string {
		return `location "` + id + `" {` + "\nresource = web\nnode = n1\nscore = " + score + "\n}\n"
	}
	const stoppedDB = `resource "process" "db" {` + "\ncommand = \"/bin/db\"\nmeta { target-role = \"Stopped\" }\n}\n"
	for _, x := range []struct{ webHas, more, to, want, not string }{
		{"after = [db]", stoppedDB + location("near", "10"), "n2", "db", "score"},
		{"after = [db]", stoppedDB + location("near", "10"), "n1", "db", "prefers"},
		{"", location("cli-prefer-web", `"INFINITY"`), "n2", "'crm resource clear web'", "ban"},
	} {
		_, c := withWeb(t, x.webHas, x.more)
		_, err := c.Resource(t.Context(), "web", "move", ResourceRequest{Node: x.to}, true)
		if err == nil || !strings.Contains(err.Error(), x.want) || strings.Contains(err.Error(), x.not) {
			t.Errorf("to %s, with\n%s: %v", x.to, x.more, err)
		}
		t.Log(err)
	}
}

// What ran on a lost node counts as active there until the fencing. It has no place to go back to.
func TestAMoveFromALostNode(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2", "n3")
	c := serve(t, f)
	if _, err := c.Commit(t.Context(), document(`
fence "fence_test" "power" { targets = [n1, n2, n3] }
resource "process" "web" {
  command = "/bin/true"
  prefers = { n2 = 10 }
  meta { resource-stickiness = 100 }
}
`)); err != nil {
		t.Fatal(err)
	}
	if !f.State().Nodes["n2"].MayRun("web") {
		t.Fatal("web is not on n2")
	}
	f.mu.Lock()
	f.apply(state.Command{Lost: &state.Lost{Node: "n2", Boot: 1, Seen: f.state.Index}})
	f.mu.Unlock()
	if _, err := c.Resource(t.Context(), "web", "move", ResourceRequest{Node: "n3"}, true); err != nil {
		t.Error(err)
	}
}

// The cluster ends its own standby when a service has no other node. A person's lasts.
func TestAStandbyByHandReplacesTheAutomaticOne(t *testing.T) {
	f, c := withWeb(t, "", "")
	f.state.Settings.Nodes = map[string]state.NodeSetting{"n3": {Standby: true, Quarantine: "fenced 3 times"}}
	change, err := c.Node(t.Context(), "n3", "standby", NodeRequest{}, false)
	if set := f.State().Settings.Nodes["n3"]; err != nil || !change.Changed || !set.Standby || set.Quarantine != "" {
		t.Errorf("%+v, %+v, %v", set, change, err)
	}
}

func TestWhatRestartsInPlaceIsAskedAbout(t *testing.T) {
	const db = `resource "process" "db" { command = "/bin/db" }` + "\n"
	f, c := withWeb(t, "after = [db]", db)
	lacking := []string{"n1", "n2", "n3"}
	f.says = func(node string, q precheck.Question) (precheck.Answer, error) {
		if q.Resource != "web" || !slices.Contains(lacking, node) {
			return precheck.Answer{Status: agents.Done}, nil
		}
		return precheck.Answer{Status: agents.Done, Code: agents.ErrInstalled, Reason: "/bin/web is gone", Lasting: true}, nil
	}
	changed := Candidate{Base: 1, Documents: slices.Clone(f.State().Config.Documents)}
	changed.Documents[0].Text = strings.Replace(changed.Documents[0].Text, "/bin/db", "/bin/db2", 1)
	for name, try := range map[string]func(force bool) error{
		"its restart": func(force bool) error {
			_, err := c.Resource(t.Context(), "web", "restart", ResourceRequest{Force: force}, true)
			return err
		},
		"the restart of what it needs": func(force bool) error {
			_, err := c.Resource(t.Context(), "db", "restart", ResourceRequest{Force: force}, true)
			return err
		},
		"a change of what it needs": func(force bool) error {
			changed.Force = force
			_, err := c.Plan(t.Context(), changed)
			return err
		},
	} {
		if err := try(false); kindOf(err) != Unsafe || !strings.Contains(err.Error(), "web would stop") || !strings.Contains(err.Error(), "/bin/web is gone") {
			t.Errorf("%s: %v", name, err)
		}
		if err := try(true); err != nil {
			t.Errorf("%s, with force: %v", name, err)
		}
	}
	lacking = nil
	if _, err := c.Resource(t.Context(), "db", "restart", ResourceRequest{}, true); err != nil {
		t.Errorf("with nothing missing: %v", err)
	}
}

func TestAFirstLoopOfOrdersIsRefused(t *testing.T) {
	f, c := withWeb(t, "after = [db]", `resource "process" "db" {`+"\ncommand = \"/bin/db\"\n}\n")
	loop := Candidate{Base: 1, Documents: slices.Clone(f.State().Config.Documents)}
	loop.Documents[0].Text = strings.Replace(loop.Documents[0].Text, `"/bin/db"`, `"/bin/db"`+"\nafter = [web]", 1)
	if _, err := c.Commit(t.Context(), loop); kindOf(err) != Invalid || !strings.Contains(err.Error(), "-F overrides this") {
		t.Errorf("without force: %v", err)
	}
	loop.Force = true
	if _, err := c.Commit(t.Context(), loop); err != nil {
		t.Errorf("with force: %v", err)
	}
}

func TestAMoveAsksAboutWhatFollows(t *testing.T) {
	f, c := withWeb(t, "with = [db]", `resource "process" "db" { command = "/bin/db" }`+"\n")
	f.says = func(node string, q precheck.Question) (precheck.Answer, error) {
		if q.Resource != "web" || node != "n2" {
			return precheck.Answer{Status: agents.Done}, nil
		}
		return precheck.Answer{Status: agents.Done, Code: agents.ErrInstalled, Reason: "/bin/web is not there", Lasting: true}, nil
	}
	if _, err := c.Resource(t.Context(), "db", "move", ResourceRequest{Node: "n2"}, true); kindOf(err) != Unsafe || !strings.Contains(err.Error(), "/bin/web is not there") {
		t.Errorf("to n2: %v", err)
	}
	if _, err := c.Resource(t.Context(), "db", "move", ResourceRequest{Node: "n3"}, true); err != nil {
		t.Errorf("to n3: %v", err)
	}
}
