package api

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func explained(t *testing.T, c *Client, resource string) *Explanation {
	t.Helper()
	x, err := c.Explain(t.Context(), resource, "")
	if err != nil {
		t.Fatal(err)
	}
	t.Log("\n" + x.Text())
	return x
}

func withText(t *testing.T, text string) (*fakeDaemon, *Client) {
	t.Helper()
	f := newFakeDaemon(t, "n1", "n2", "n3")
	c := serve(t, f)
	if _, err := c.Commit(t.Context(), document(text)); err != nil {
		t.Fatal(err)
	}
	return f, c
}

func TestAdviceForReadersWaitsForTheAgent(t *testing.T) {
	r := withReplicas(t, "")
	r.must(t, state.Command{SetNode: &state.SetNode{Node: "n3", Standby: new(true)}})
	r.report(t, "n3 master-db", "n3 db-serves")
	want := []string{"crm node online n3", "wait until the agent of db sets db-serves on n3; location db_reads_where_served depends on that attribute"}
	if got := explained(t, r.c, "db_read_ip").Fixes["n3"]; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestAColdStartIsInExplanationsAndPlans(t *testing.T) {
	const text = `
fence "fence_test" "power" { targets = [n1, n2, n3] }
node "n1" {}
node "n2" {}
node "n3" {}
resource "process" "web" {
  command = "/bin/web"
  prefers = { n2 = 100 }
}`
	f, c := withText(t, text)
	f.frozen = true
	f.must(t, state.Command{By: "n1", Join: &state.Join{Node: "n1", Boot: 11, Incarnation: 2, Cold: true}})
	f.must(t, state.Command{By: "n3", Join: &state.Join{Node: "n3", Boot: 13, Incarnation: 2}})
	f.must(t, state.Command{Lost: &state.Lost{Node: "n2", Boot: 2}})
	said := explained(t, c, "web").Text()
	if !strings.HasPrefix(said, "after a cold start, the cluster waits for n2") || !strings.Contains(said, "web ran on n2 before") || strings.Contains(said, "for the failure") {
		t.Error(said)
	}
	if p, err := c.Plan(t.Context(), document(text)); err != nil || len(p.Findings.Of(health.ColdStart)) != 1 {
		t.Errorf("%+v, %v", p, err)
	}
}

func TestADeadRouterForbidsNoNode(t *testing.T) {
	f, c := withText(t, `
options { fencing-enabled = false }
group "web" {
  reaches = ["192.0.2.9"]
  resource "process" "front" { command = "/bin/front" }
  resource "process" "back" { command = "/bin/back" }
}`)
	for _, node := range []string{"n1", "n2", "n3"} {
		f.must(t, state.Command{By: node, SetAttribute: &state.SetAttribute{Node: node, Name: reach.Attribute("192.0.2.9"), Value: string(reach.No)}})
	}
	said := explained(t, c, "web").Text()
	for _, node := range []string{"n1", "n2", "n3"} {
		if strings.Count(said, node+" does not reach 192.0.2.9") != 1 {
			t.Errorf("%s:\n%s", node, said)
		}
	}
	if wantWords(t, "the explanation", said, "n3  could"); strings.Contains(said, "only node") || strings.Contains(said, "forbids") {
		t.Error(said)
	}
}

func TestNoMoveToAnUnfitNodeIsAdvised(t *testing.T) {
	for _, lacking := range []string{"web", "nightly"} {
		f, c := withText(t, `
options { fencing-enabled = false }
resource "process" "web" { command = "/bin/web" }
resource "process" "nightly" {
  command = "/bin/nightly"
  with    = [web]
}`)
		f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: "n2", Name: AilmentsAttribute, Value: CouldNotRun([]string{lacking}, "no program")}})
		for _, name := range []string{"web", "nightly"} {
			x := explained(t, c, name)
			if steps := x.Fixes["n2"]; len(steps) > 0 && steps[0] != "first provide the missing prerequisites of "+lacking+" on n2 (see crm status)" {
				t.Errorf("n2 lacks %s, and the advice for %s is %q", lacking, name, steps)
			}
			wantWords(t, "the advice for a fit node", strings.Join(x.Fixes["n3"], ";"), "crm resource move web n3")
		}
	}
}

func TestAnImaginedStandbyMeetsTheRefusalsOfTheCommand(t *testing.T) {
	r := withReplicas(t, "")
	r.says = func(string, precheck.Question) (precheck.Answer, error) {
		return precheck.Answer{Unfinished: "a base backup runs"}, nil
	}
	for event, want := range map[string]int{"node-standby=n1": 1, "node-standby=n3": 0, "node-fail=n1": 0} {
		p, err := r.c.Plan(t.Context(), Candidate{Unchanged: true, If: []string{event}})
		if err != nil {
			t.Fatal(err)
		}
		if len(p.Findings.Refusals().Of("primary-busy")) != want || slices.Contains(p.Imagined, "the command would be refused (primary-busy)") != (want > 0) {
			t.Errorf("%s: %q, %+v", event, p.Imagined, p.Findings)
		}
	}
}
