package control

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// pings has nodes report one after the other, each in the form NODE=RESULT or NODE=RESULT=ADDRESS.
func (w *world) pings(reports string) {
	for report := range strings.FieldsSeq(reports) {
		words := append(strings.Split(report, "="), "10.0.0.1")
		w.apply(state.Command{By: words[0], SetAttribute: &state.SetAttribute{Node: words[0], Name: reach.Attribute(words[2]), Value: words[1]}})
		w.run(5 * time.Second)
	}
}

func TestAResourceGoesByWhatItsNodesReach(t *testing.T) {
	const well, second = "n1=yes n2=yes n3=yes ", "n1=yes=10.0.0.2 n2=yes=10.0.0.2 n3=yes=10.0.0.2 "
	for story, c := range map[string]struct{ addresses, reports, nodes string }{
		"its node is cut off, and mended": {"10.0.0.1", well + "n3=no n2=unsure n2=no n2=unsure n2=yes", "n2 n1 n2"},
		"the router dies and returns":     {"10.0.0.1", well + "n2=unsure n1=unsure n3=unsure n2=no n1=no n3=no n1=unsure n2=unsure n3=unsure n1=yes n3=yes n2=yes", "n2"},
		"the router dies after a move":    {"10.0.0.1", well + "n3=no n2=no n1=unsure n1=no", "n2 n1"},
		"the others have not tested yet":  {"10.0.0.1", "n2=no", "n2"},
		"one of two routers is dead":      {"10.0.0.1 10.0.0.2", second + "n1=no n2=no n3=no n3=no=10.0.0.2 n2=no=10.0.0.2", "n2 n1"},
		"each node lacks something":       {"10.0.0.1 10.0.0.2", "n1=no n3=no n2=no=10.0.0.2 n2=unsure n1=unsure=10.0.0.2 n2=yes n1=yes=10.0.0.2", "n2"},
	} {
		config := preferring("g", "n2")
		config.Resources[1].Children[1] = primitive("b", "reaches", c.addresses, "resource-stickiness", "400000")
		w := three(t, 5, config)
		nodes := []string{w.on("a")}
		for report := range strings.FieldsSeq(c.reports) {
			if w.pings(report); w.on("a") != nodes[len(nodes)-1] {
				nodes = append(nodes, w.on("a"))
			}
		}
		if got := strings.Join(nodes, " "); got != c.nodes || w.on("b") != w.on("a") {
			t.Errorf("%s: it was on %s, want %s", story, got, c.nodes)
		}
	}
}

func TestANodeThatIsCutOffIsTheLastChoice(t *testing.T) {
	config := preferring("d", "n2")
	config.Resources[3] = primitive("d", "reaches", "10.0.0.1")
	config.Constraints = append(config.Constraints, policy.Constraint{Location: &policy.Location{ID: "never", Resource: "d", Node: "n3", Score: "-INFINITY"}})
	w := three(t, 5, config)
	w.pings("n1=yes n3=yes n2=no")
	if w.setStandby("n1", true); w.on("d") != "n2" {
		w.fail("d is on %q", w.on("d"))
	}
}

func TestThePromotedRoleLeavesANodeThatIsCutOff(t *testing.T) {
	for _, who := range []string{"db", "d"} {
		meta := map[string][]string{who: {"reaches", "10.0.0.1"}}
		config := cluster()
		config.Resources[3] = primitive("d", meta["d"]...)
		config.Resources = append(config.Resources, policy.Resource{
			ID: "dbs", Kind: policy.Clone, Meta: primitive("dbs", "promotable", "true").Meta, Children: []policy.Resource{primitive("db", meta["db"]...)},
		})
		config.Resources[4].Children[0].Class, config.Resources[4].Children[0].Provider = "ocf", "test"
		config.Constraints = []policy.Constraint{{Colocation: &policy.Colocation{ID: "with", Resource: "d", With: "dbs", WithRole: "Promoted", Score: "INFINITY"}}}
		w := three(t, 5, config)
		for _, score := range [][2]string{{"n2", "10000"}, {"n1", "5"}} { // n3 may not be promoted
			w.apply(state.Command{By: score[0], SetAttribute: &state.SetAttribute{Node: score[0], Name: "master-db", Value: score[1]}})
		}
		for _, step := range [][2]string{{"n1=yes n2=yes n3=yes n1=no n2=no", "n2"}, {"n1=yes", "n1"}} {
			w.pings(step[0])
			for node, h := range w.hosts {
				if want := map[bool]fake.State{true: fake.Promoted, false: fake.Started}[node == step[1]]; h.agent.State("db") != want || w.on("d") != step[1] {
					w.fail("with reaches in %s, after %s: db is %s on %s, and d is on %q", who, step[0], h.agent.State("db"), node, w.on("d"))
				}
			}
		}
	}
}
