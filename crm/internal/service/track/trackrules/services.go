package trackrules

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestedServiceStops finds the stop of a tested service under a managed resource that stays.
var TestedServiceStops = guard.Rule{
	Code: "tested-service-stops", Level: finding.NeedsForce, Refuses: guard.Evict, Lists: guard.Resets,
	Meaning: "The change stops a service that a tracked script tests. The resource that depends on the script, such as an address, stays on that node until the script has failed often enough. Clients are not served until then.",
	Remedy:  "Move the resource first: 'crm resource ban RESOURCE NODE'.",
	Judge: func(c *guard.Case) {
		for _, s := range guard.Shared(c, testedStops) {
			if slices.Contains(s.managedOn, s.stop.Node) {
				c.Report(s.Resource, s.stop.Node, "%s", testedStop(c.From, s.Test, state.BaseName(s.stop.Resource), s.stop.Node, c.Actions))
			}
		}
	},
}

// TestedServiceLeaves tells of the other stops of tested services.
var TestedServiceLeaves = guard.Rule{
	Code: "tested-service-leaves", Level: finding.Warn, Lists: guard.Resets,
	Meaning: "The change stops a service that a tracked script tests. The resource that depends on the script is still on that node, because it is unmanaged, in maintenance, or has not moved yet. Clients are not served during that time.",
	Remedy:  `Add an order constraint with first = SERVICE, then = RESOURCE and kind = "Optional".`,
	Judge: func(c *guard.Case) {
		config := c.From.Config.Policy
		for _, s := range guard.Shared(c, testedStops) {
			name, node := state.BaseName(s.stop.Resource), s.stop.Node
			switch clone := lookup.CloneOf(config, name); {
			case slices.Contains(s.managedOn, node):
			case slices.Contains(lookup.ActiveNodes(c.From, c.After.Plan.Placement, s.Resource), node):
				c.Report(s.Resource, node, "%s stops on %s, and appears to be tested by %s: %s is unmanaged or in maintenance, so it cannot move and may be unavailable", name, node, s.Name, s.Resource)
			case len(s.managedOn) > 0 && clone != "" && overtakes(s.stop, lb.WithVirtualServers(config, s.Resource), c.Actions):
				c.Report(s.Resource, node, `%s may stop on %s before %s has moved off; to prevent this, add an order with first = %s, then = %[3]s and kind = "Optional"`, name, node, s.Resource, clone)
			}
		}
	},
}

// stopOfTested is the stop of a service that the script of a test seems to test.
type stopOfTested struct {
	nodetest.Test
	stop      policy.Action
	managedOn []string // where the test's resource runs afterwards, unless it is left alone there
}

func testedStops(c *guard.Case) (out []stopOfTested) {
	config := c.From.Config.Policy
	tests := nodetest.All(config)
	if len(tests) == 0 {
		return nil
	}
	scripts := precheck.Scripts(c.From, c.Now)
	managed := slices.DeleteFunc(slices.Clone(c.After.Plan.Placement), func(p policy.Placement) bool { return p.Unmanaged })
	for _, t := range tests {
		nodes, parts := lookup.ActiveNodes(c.From, managed, t.Resource), lb.WithVirtualServers(config, t.Resource)
		for _, a := range c.Actions {
			name := state.BaseName(a.Resource)
			script, runs := scripts[t.Name][a.Node]
			if a.Task != policy.TaskStop || !runs || scripts[name] != nil || parts[name] {
				continue
			}
			if r := state.FindResource(config, name); r != nil && r.Kind == policy.Primitive && script.TestsResource(r) {
				out = append(out, stopOfTested{t, a, nodes})
			}
		}
	}
	return out
}

// overtakes reports whether some resources stop on the node of an action, and it waits for none of these stops.
func overtakes(a policy.Action, resources map[string]bool, actions []policy.Action) bool {
	behind := decide.Behind(actions, func(other *policy.Action) bool {
		return other.Task == policy.TaskStop && other.Node == a.Node && resources[other.Resource]
	})
	return len(behind) > 0 && !behind[a.ID]
}

// testedStop advises a move only if the service goes on somewhere.
func testedStop(st *state.State, t nodetest.Test, service, node string, actions []policy.Action) string {
	left := st.Instances(service)
	for _, a := range actions {
		if a.Task == policy.TaskStop && state.BaseName(a.Resource) == service {
			delete(left, a.Node)
		}
	}
	if len(left) == 0 {
		return fmt.Sprintf("%s stops on all nodes, and appears to be tested by %s: %s may be unavailable until the service is running again", service, t.Name, t.Resource)
	}
	return fmt.Sprintf("%s stops on %s, and appears to be tested by %s: %s will not move until that script fails; first run 'crm resource ban %[4]s %[2]s'", service, node, t.Name, t.Resource)
}

// TestedServiceUnordered advises an order for each tested service that a change leaves without one, unless that was so before.
var TestedServiceUnordered = guard.Rule{
	Code: "tested-service-unordered", Level: finding.Note, On: guard.Apply,
	Meaning: "A resource's tracked script tests a cloned service, but no order constraint links the service and the resource. A standby or shutdown may stop the service before the resource has moved off the node.",
	Remedy:  `Add two orders with first = SERVICE and kind = "Optional": one with then = RESOURCE, and one with then = SCRIPT.`,
	Judge: func(c *guard.Case) {
		unordered := func(st *state.State) []nodetest.Service {
			return slices.DeleteFunc(nodetest.Services(st, c.Now), func(t nodetest.Service) bool { return t.Ordered(st.Config.Policy) })
		}
		known := unordered(c.From)
		for _, t := range unordered(c.To) {
			if !slices.Contains(known, t) {
				c.Report(t.Resource, "", "%s appears to test %s; a standby or shutdown may stop that service before %s moves: add optional orders from %[2]s to %[3]s and %[1]s",
					t.Script, t.Service, t.Resource)
			}
		}
	},
}
