package precheck

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A plan takes a new resource for stopped. If its unit runs on several nodes, as under keepalived, the
// probes find that, and the cluster stops it on all of them. So the nodes are asked beforehand.

// unitIsActive stands in a question in place of an agent.
var unitIsActive = agents.Spec{Class: "unit", Type: "active"}

// askForActiveUnits asks about the units of new resources that are no part of a clone.
func (r *Round) askForActiveUnits(after *policy.Config) {
	for i := range after.Resources {
		if top := &after.Resources[i]; top.Kind == policy.Primitive || top.Kind == policy.Group {
			for _, name := range slices.Sorted(maps.Keys(state.Descendants(top))) {
				c := r.cases[name]
				if c == nil || c.Agent.Class != "systemd" || state.FindResource(r.state.Config.Policy, name) != nil {
					continue
				}
				for node := range c.Answers {
					r.Questions[node] = append(r.Questions[node], Question{Resource: name, Agent: unitIsActive, Params: map[string]string{"unit": c.Agent.Type}})
				}
			}
		}
	}
}

// activeUnit answers such a question from the link that systemd keeps in dir while a unit is active.
func activeUnit(dir string, q Question) Answer {
	for _, unit := range []string{q.Params["unit"], q.Params["unit"] + ".service"} {
		if _, err := os.Lstat(filepath.Join(dir, "invocation:"+unit)); err == nil {
			return Answer{Reason: unit}
		}
	}
	return Answer{}
}

func (r *Round) takeActiveUnit(node string, q Question, a Answer) {
	if a.Code == agents.OK && a.Reason != "" {
		text := a.Reason + " is active on each of them, and a resource that is found on several nodes is stopped on all before it starts; " +
			"to keep " + q.Resource + " running, first stop the unit on the nodes that shall not have it"
		r.noteLack(node, lack{object: q.Resource, text: text, ofSeveral: true})
	}
}
