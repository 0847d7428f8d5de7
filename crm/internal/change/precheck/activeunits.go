package precheck

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A plan takes a new resource for stopped. If its unit runs on several nodes, as under keepalived, the
// probes find that, and the cluster stops it on all of them. So the nodes are asked beforehand.

// askForActiveUnits asks about the units of new resources that are no part of a clone.
func (r *Round) askForActiveUnits(after *policy.Config) {
	const warning = " is active on each of them, and a resource that is found on several nodes is stopped on all before it starts; " +
		"to keep %s running, first stop the unit on the nodes that shall not have it"
	active := remarks{}
	r.judges = append(r.judges, func() finding.List { // one node alone is no fault
		return slices.DeleteFunc(active.findings(), func(f finding.Finding) bool { return f.Node != "" })
	})
	for i := range after.Resources {
		if top := &after.Resources[i]; top.Kind == policy.Primitive || top.Kind == policy.Group {
			for _, name := range slices.Sorted(maps.Keys(state.Descendants(top))) {
				c := r.cases[name]
				if c == nil || c.Agent.Class != "systemd" || state.FindResource(r.state.Config.Policy, name) != nil {
					continue
				}
				for node := range c.Answers {
					r.ask(node, AskActiveUnit.about(name, "unit", c.Agent.Type), func(a Answer) {
						if a.Reason != "" {
							a.Reason += fmt.Sprintf(warning, name)
						}
						active.note(node, a, finding.Finding{Resource: name})
					})
				}
			}
		}
	}
}

// activeUnit answers with the unit's complete name if it is active.
func (Machine) activeUnit(_ context.Context, q Question) Answer {
	return activeIn("/run/systemd/units", q)
}

// activeIn looks for the link that systemd keeps in dir while a unit is active.
func activeIn(dir string, q Question) Answer {
	for _, unit := range []string{q.Params["unit"], q.Params["unit"] + ".service"} {
		if _, err := os.Lstat(filepath.Join(dir, "invocation:"+unit)); err == nil {
			return Answer{Reason: unit}
		}
	}
	return Answer{}
}
