package health

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestTheStatusSaysWhoDoesNotReachWhat(t *testing.T) {
	config := &policy.Config{
		Resources: []policy.Resource{{
			ID: "ip", Kind: policy.Primitive, Class: "holdfast", Type: "vip",
			Meta: []policy.NVSet{{Pairs: []policy.Pair{{Name: reach.Meta, Value: "10.0.0.1"}}}},
		}},
		Constraints: []policy.Constraint{{Location: &policy.Location{ID: "never", Resource: "ip", Node: "n3", Score: "-INFINITY"}}},
	}
	for results, want := range map[string]string{
		"yes unsure no":  "",
		"yes no yes":     "warning: n2 does not reach 10.0.0.1, which is needed by ip",
		"no no yes":      "critical: n1, n2 do not reach 10.0.0.1, so ip on n1 may be unavailable",
		"no no no":       "critical: no node reaches 10.0.0.1, so ip on n1 may be unavailable",
		"unable yes yes": "warning: 10.0.0.1 is not tested on n1: the daemon does not have permission to send pings",
	} {
		b := &report.Builder{State: state.New(), Decision: &decide.Decision{Plan: &policy.Plan{Current: []policy.Placement{{Resource: "ip", Node: "n1", Role: policy.RoleStarted}}}}}
		b.State.Config.Policy, b.State.Nodes = config, map[string]*state.Node{}
		for i, result := range strings.Fields(results) {
			name := fmt.Sprint("n", i+1)
			b.State.Nodes[name] = &state.Node{Name: name, Phase: state.PhaseMember, Attributes: map[string]string{reach.Attribute("10.0.0.1"): result}}
		}
		got := ""
		for _, f := range b.Run(unreachedAddresses) {
			got += string(f.Level) + ": " + f.Text
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", results, got, want)
		}
	}
}
