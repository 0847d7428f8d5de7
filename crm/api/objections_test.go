package api

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestAFirewallIsCriticalOnlyWhereItStopsClientsNow(t *testing.T) {
	for name, x := range map[string]struct {
		onDirector bool
		stops      []string
		health     Health
	}{
		"the director": {true, []string{"lb"}, Failed}, "a backup": {false, []string{"lb"}, Warning}, "only a takeover": {true, nil, Warning},
	} {
		f, c, _ := withBalancer(t, twoServers)
		node := f.mustPlace(t, "lb")
		if !x.onDirector {
			node = map[bool]string{true: "n2", false: "n1"}[node == "n1"]
		}
		said := ObjectionsText([]balance.Objection{{Text: "it drops", Resources: []string{"lb"}, Stops: x.stops, Certain: true}})
		f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: ObjectionsAttribute, Value: said}})
		st, err := c.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		want := node + ": it drops"
		reasons := slices.DeleteFunc(st.Reasons, func(r string) bool { return r != want })
		if st.Health != x.health || len(reasons) != 1 || !slices.Contains(st.Warnings, want) || slices.Contains(st.VirtualServers[0].Faults, want) != x.onDirector {
			t.Errorf("%s: %s, %q, %q, %q", name, st.Health, reasons, st.Warnings, st.VirtualServers[0].Faults)
		}
	}
}

func TestAMoveBehindAFirewallThatDropsClientsNeedsForce(t *testing.T) {
	f, c, _ := withBalancer(t, twoServers)
	director := f.mustPlace(t, "lb")
	backup := map[bool]string{true: "n2", false: "n1"}[director == "n1"]
	drops := func(node string) {
		said := ObjectionsText([]balance.Objection{{Text: "it drops", Resources: []string{"lb"}, Stops: []string{"lb"}, Certain: true}})
		f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: ObjectionsAttribute, Value: said}})
	}
	drops(backup)
	_, standby := c.Node(t.Context(), director, "standby", NodeRequest{}, false)
	_, move := c.Resource(t.Context(), "lb", "move", ResourceRequest{Node: backup}, false)
	for _, err := range []error{standby, move} {
		wantWords(t, "the refusal", fmt.Sprint(err), "lb would not work on "+backup+": it drops", "-F")
	}
	drops(director) // nothing gets worse then
	if _, err := c.Node(t.Context(), director, "standby", NodeRequest{}, false); err != nil {
		t.Error(err)
	}
}

func TestAMoveAsksForAFirewallThatWasJustReloaded(t *testing.T) {
	f, c, _ := withBalancer(t, twoServers)
	f.says = func(_ string, q precheck.Question) (a precheck.Answer, _ error) {
		if q.Agent.Type == "firewall" {
			a.Objections = []balance.Objection{{Text: "it drops", Resources: []string{"lb"}, Stops: []string{"lb"}, Certain: true}}
		}
		return a, nil
	}
	_, err := c.Node(t.Context(), f.mustPlace(t, "lb"), "standby", NodeRequest{}, false)
	wantWords(t, "the refusal", fmt.Sprint(err), "lb would not work on", "it drops", "-F")
}

func TestAnExplanationKnowsTheFirewalls(t *testing.T) {
	f, c, _ := withBalancer(t, twoServers)
	director := f.mustPlace(t, "lb")
	backup := map[bool]string{true: "n2", false: "n1"}[director == "n1"]
	for _, node := range []string{director, backup} {
		said := ObjectionsText([]balance.Objection{{Text: "it drops", Resources: []string{"lb"}, Stops: []string{"lb"}, Certain: true}})
		f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: ObjectionsAttribute, Value: said}})
	}
	x, err := c.Explain(t.Context(), "lb", "")
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the explanation", x.Text(), "lb loses clients on "+director+": it drops", "lb would not work on "+backup+": it drops")

	f.must(t, state.Command{SetNode: &state.SetNode{Node: backup, Standby: new(true)}})
	if x, err = c.Explain(t.Context(), "lb", ""); err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the explanation", x.Text(), "first fix "+backup+": it drops")
}

type stalled struct{ *fakeDaemon }

func (s stalled) Cluster() Cluster {
	c := s.fakeDaemon.Cluster()
	c.Stalled = true
	return c
}

func TestANodeThatCannotRecordAnythingIsCritical(t *testing.T) {
	f, _ := withLab(t, "n1", "n2")
	wantWords(t, "the simple status", statusFrom(t, stalled{f}).Simple(), "CLUSTER CRITICAL", "cannot write to the cluster's log")
}
