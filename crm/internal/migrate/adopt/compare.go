package adopt

import (
	"context"
	"encoding/xml"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Comparison is what both managers would do in one situation. A step reads "start web on n2".
// Steps are sorted; monitors and the operations of fence devices are left out.
type Comparison struct {
	Failed    string   `json:"failed,omitempty"` // the node that is imagined to fail; "" for the present
	Pacemaker []string `json:"pacemaker"`
	Holdfast  []string `json:"holdfast"`
}

// Same reports whether the managers agree.
func (c Comparison) Same() bool { return slices.Equal(c.Pacemaker, c.Holdfast) }

// compare plans for the present, and for the failure of each node.
func (s *Survey) compare(ctx context.Context, p *Pacemaker, old *snapshot, t *translation, now time.Time) error {
	for _, failed := range append([]string{""}, s.Nodes...) {
		theirs, err := p.simulate(ctx, old.managing(), failed)
		if err != nil {
			return err
		}
		in := t.input(old, failed, now)
		plan, err := policy.Decide(in)
		if err != nil {
			return err
		}
		s.Plans = append(s.Plans, Comparison{Failed: failed, Pacemaker: theirs, Holdfast: planSteps(plan.Actions, in.Config, failed)})
	}
	if steps := s.Plans[0].Holdfast; len(steps) > 0 {
		s.Obstacles = append(s.Obstacles, Obstacle{Text: "Holdfast would " + strings.Join(steps, ", "), Forcible: true})
	}
	return nil
}

// input is what Holdfast will decide on after it has probed: what runs now, and no past failures.
func (t *translation) input(old *snapshot, failed string, now time.Time) policy.Input {
	st := state.New()
	st.Config.Policy, st.Settings = t.Decoded.Policy, t.settings
	for node, scores := range t.scores {
		st.Nodes[node] = &state.Node{Name: node, Lasting: scores}
	}
	in := policy.Input{Now: now, Config: st.Effective(now), Status: &policy.Status{Quorum: true, Tickets: old.Status.Tickets}}
	for _, node := range in.Config.Nodes {
		if node.IsRemote() {
			in.Status.Nodes = append(in.Status.Nodes, policy.NodeState{
				ID: node.ID, Name: node.Name, InCCM: new("false"), Online: new("offline"), Join: new("down"), Expected: new("down"),
			})
			continue
		}
		n := old.nodeState(node.Name)
		n.ID, n.Attributes, n.History = node.ID, slices.Clone(n.Attributes), slices.Clone(n.History)
		take(&n.Attributes, func(name string) bool { return strings.HasPrefix(name, "fail-count-") })
		for i := range n.History {
			n.History[i].Ops = slices.DeleteFunc(slices.Clone(n.History[i].Ops), func(op policy.OpRecord) bool { return state.IsLastFailure(op.ID) })
		}
		if node.Name == failed {
			n.InCCM, n.Online, n.Expected = new("false"), new("offline"), new("member")
		} else if in.Status.DC == "" {
			in.Status.DC = n.ID
		}
		in.Status.Nodes = append(in.Status.Nodes, n)
	}
	return in
}

var disturbing = []string{policy.TaskStart, policy.TaskStop, policy.TaskPromote, policy.TaskDemote, policy.TaskMigrateTo, policy.TaskReload}

func stepText(task, resource, node string) string {
	return task + " " + state.BaseName(resource) + " on " + node
}

// planSteps are the actions of a plan that touch a service, and the fencing of nodes that have not failed.
func planSteps(actions []policy.Action, c *policy.Config, failed string) []string {
	devices := map[string]bool{}
	for _, r := range primitives(c) {
		devices[r.ID] = r.Class == model.FenceClass
	}
	steps := []string{}
	for _, a := range actions {
		switch {
		case a.Node == failed:
		case a.Kind == policy.FenceAction && a.Task != policy.TaskOn:
			steps = append(steps, "fence "+a.Node)
		case a.Kind == policy.ResourceAction && slices.Contains(disturbing, a.Task) && !devices[state.BaseName(a.Resource)]:
			steps = append(steps, stepText(a.Task, a.Resource, a.Node))
		}
	}
	slices.Sort(steps)
	return steps
}

// graphSteps is planSteps for a transition graph of crm_simulate.
func graphSteps(text []byte, failed string) ([]string, error) {
	type action struct {
		Task     string `xml:"operation,attr"`
		Node     string `xml:"on_node,attr"`
		Resource struct {
			ID    string `xml:"id,attr"`
			Class string `xml:"class,attr"`
		} `xml:"primitive"`
		Attributes struct {
			Fence string `xml:"CRM_meta_stonith_action,attr"`
		} `xml:"attributes"`
	}
	var graph struct {
		XMLName    xml.Name `xml:"transition_graph"`
		Operations []action `xml:"synapse>action_set>rsc_op"`
		Events     []action `xml:"synapse>action_set>crm_event"`
	}
	if err := xml.Unmarshal(text, &graph); err != nil {
		return nil, fmt.Errorf("cannot read the transition graph from crm_simulate: %w", err)
	}
	steps := []string{}
	for _, a := range slices.Concat(graph.Operations, graph.Events) {
		switch {
		case a.Node == failed:
		case a.Task == "stonith" && a.Attributes.Fence != policy.TaskOn:
			steps = append(steps, "fence "+a.Node)
		case slices.Contains(disturbing, a.Task) && a.Resource.Class != model.FenceClass:
			steps = append(steps, stepText(a.Task, a.Resource.ID, a.Node))
		}
	}
	slices.Sort(steps)
	return steps, nil
}

// services are the active instances that are not fence devices.
func services(placements []policy.Placement, c *policy.Config) []policy.Placement {
	return slices.DeleteFunc(slices.Clone(placements), func(p policy.Placement) bool {
		r := state.FindResource(c, state.BaseName(p.Resource))
		return p.Role == policy.RoleStopped || r != nil && r.Class == model.FenceClass
	})
}
