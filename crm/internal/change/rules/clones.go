package rules

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/internal/service/track"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// CloneRestarts finds a clone that is there to keep serving, and has no instance for a while.
var CloneRestarts = guard.Rule{
	Code: "clone-restarts", Level: finding.Ask, On: guard.Restart | guard.Apply | guard.Move | guard.Evict,
	Meaning: "All instances of a clone stop before the first one starts again, so the service is unavailable in between.",
	Remedy:  "'crm resource restart NAME --rolling' restarts one instance at a time. For parameter changes, set rolling-update = true in the clone block.",
	Judge: func(c *guard.Case) {
		stopped, starts := map[lookup.Arrival]bool{}, map[string]bool{}
		for _, a := range c.Actions {
			switch name := state.BaseName(a.Resource); a.Task {
			case policy.TaskStop:
				stopped[lookup.Arrival{Resource: name, Node: a.Node}] = true
			case policy.TaskStart:
				starts[name] = name != a.Resource
			}
		}
		running := lookup.ByResource(c.Running)
		for _, name := range mapkeys.Sorted(starts) {
			goesOn := func(p policy.Placement) bool { return !stopped[lookup.Arrival{Resource: name, Node: p.Node}] }
			all := running[name]
			if !starts[name] || len(all) < 2 || slices.ContainsFunc(all, goesOn) {
				continue
			}
			if r := state.FindResource(c.To.Config.Policy, name); r != nil && r.Class != "stonith" && !track.DeletesAttribute(r) && nodetest.TestedAttributes(c.To.Config.Policy)[name] == nil { // a test serves nobody
				c.Report(name, "", "all %d instances of %s stop together, and the service is unavailable until they have started again%s", len(all), name, rollingAdvice(c, name))
			}
		}
	},
}

// rollingAdvice names the better way, if it is the clone's own restart that is asked for.
func rollingAdvice(c *guard.Case, name string) string {
	if c.Verb != guard.Restart || !state.Descendants(state.FindResource(c.To.Config.Policy, c.Resource))[name] {
		return ""
	}
	return "; use --rolling to restart one instance at a time"
}
