package rules

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// BarredByFailures finds a resource that a change leaves without a node only because of failures. Those nodes
// are not asked, because no plan moves it there.
var BarredByFailures = guard.Rule{
	Code: "barred-by-failures", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Apply | guard.Leave, Later: true,
	Meaning: "A running resource would stop, because it or its tracked script has failed on all other nodes.",
	Remedy:  "Fix the cause on those nodes, and run 'crm resource cleanup' if the failure remains.",
	Judge: func(c *guard.Case) {
		for _, name := range endedByFailures(c, guard.Shared(c, FindObstacles).Detour) {
			if why := failuresOf(c, name); why != "" {
				c.Report(name, "", "%s would stop, and start on no other node: %s", name, why)
			}
		}
	},
}

// failuresOf says what has failed of a resource and of those that it is tied to.
func failuresOf(c *guard.Case, name string) string {
	related := decide.Related(c.To, name)
	if barred := nodetest.Barred(c.To, related); len(barred) > 0 {
		return strings.Join(slices.Sorted(maps.Values(barred)), "; ")
	}
	said, told := Objections{}, map[[2]string]bool{} // one cause on a node may fail many resources
	for _, f := range guard.Shared(c, failures) {
		reason := cmp.Or(f.Reason, render.ResultText(f.RC))
		if text, cause := f.Resource+" has failed: "+reason, [2]string{f.Node, reason}; related[state.BaseName(f.Resource)] && !told[cause] {
			said[text], told[cause] = append(said[text], f.Node), true
		}
	}
	if len(said) == 0 {
		return ""
	}
	return said.Text(c.To) + "; fix the cause, and run 'crm resource cleanup' if the failure remains"
}

func failures(c *guard.Case) []render.Failure {
	return render.Failures(c.To.Input(c.Now, "", true).Status)
}

// endedByFailures names the running resources that a preview stops, and that would go on if nothing had failed.
func endedByFailures(c *guard.Case, p *preview.Preview) []string {
	placed, devices := lookup.ByResource(p.After.Plan.Placement), lookup.FenceDevices(c.To)
	var ended []string
	for _, at := range c.Running {
		if name := state.BaseName(at.Resource); lookup.Running(at) && !at.Failed && len(placed[name]) == 0 && !devices[name] {
			ended = append(ended, name)
		}
	}
	if len(ended) == 0 {
		return nil
	}
	passed, err := nodetest.WithAllPassed(c.To, c.Now)
	if err != nil {
		return nil
	}
	cleaned := lookup.ByResource(c.Placement(c.With(passed, state.Command{Cleanup: &state.Cleanup{}})))
	atFirst := lookup.ByResource(c.First.Plan.Placement) // the later decisions follow the stops of a removal
	return slices.DeleteFunc(ended, func(name string) bool { return len(cleaned[name]) == 0 || len(atFirst[name]) > 0 })
}

// TargetInstanceFails finds a move to a failing instance of a clone. The engine expects every failed instance
// to recover, so it moves there as to any other node.
var TargetInstanceFails = guard.Rule{
	Code: "target-instance-fails", Level: finding.NeedsForce, Refuses: guard.Evict | guard.Move | guard.Apply | guard.Leave | guard.Readmit | guard.Stop, Lists: guard.Doubts, Later: true,
	Meaning: "A resource that is colocated with a clone would move to a node where the clone's instance is failing its check or monitor. The instance on its current node is healthy.",
	Remedy:  "Fix the instance on that node first.",
	Judge: func(c *guard.Case) {
		config, clones := c.To.Config.Policy, map[string]map[string]bool{}
		for i, top := range config.Resources {
			if top.Kind == policy.Clone && len(c.Moves) > 0 {
				clones[top.ID] = state.Descendants(&config.Resources[i])
			}
		}
		for _, tie := range state.Ties(config) {
			clone := clones[tie.With]
			if clone == nil || tie.Apart {
				continue
			}
			parts := state.Descendants(state.FindResource(config, tie.Resource))
			for _, m := range c.Moves {
				if !parts[m.Resource] || len(m.From) != 1 || len(m.To) != 1 || lookup.WhyFailing(c.To.Nodes[m.From[0].Node], clone) != "" {
					continue
				}
				if why := lookup.WhyFailing(c.To.Nodes[m.To[0].Node], clone); why != "" {
					c.Report(tie.Resource, m.To[0].Node, "%s may not work on %s: %s", tie.Resource, m.To[0].Node, why)
					break
				}
			}
		}
	},
}

// NoNodeLeft tells of the services that a standby or ban stops for lack of another node.
var NoNodeLeft = guard.Rule{
	Code: "no-node-left", Level: finding.Warn, On: guard.Evict,
	Meaning: "The change leaves a resource with no node to run on, so it stops. This is allowed, for example to shut down a whole cluster.",
	Remedy:  "Undo the change with 'crm node online' or 'crm resource clear'.",
	Judge: func(c *guard.Case) {
		if c.Verb != guard.Standby {
			had := slices.Contains(lookup.ActiveNodes(c.From, c.Before.Plan.Placement, c.Resource), c.Nodes[0])
			if had && len(lookup.ActiveNodes(c.From, c.After.Plan.Placement, c.Resource)) == 0 {
				c.Report(c.Resource, c.Nodes[0], "%s will stop, because no node is left to run it; to undo this, run 'crm resource clear %[1]s %s'", c.Resource, c.Nodes[0])
			}
			return
		}
		devices := lookup.FenceDevices(c.From)
		ended := slices.DeleteFunc(slices.Clone(c.Moves), func(m lookup.Movement) bool { return len(m.To) > 0 || devices[m.Resource] })
		if len(ended) == 0 {
			return
		}
		what := ended[0].Resource + ", so it stops"
		if len(ended) > 1 {
			what = fmt.Sprintf("%s and %d more, so they stop", ended[0].Resource, len(ended)-1)
		}
		c.Report(ended[0].Resource, c.Nodes[0], "no other node may run %s: 'crm node online %s' ends the standby", what, strings.Join(c.Nodes, " "))
	},
}
