package ops

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Node changes what operators want of a node, or of several that are separated by commas.
func (r *Request) Node(nodes, verb string, req apitypes.NodeRequest) (*apitypes.Change, error) {
	if err := nodeFields.Check(verb, req); err != nil {
		return nil, err
	}
	if slices.Contains(strings.Split(nodes, ","), "") {
		return nil, apitypes.Errorf(apitypes.BadRequest, "a node's name is missing in %q", nodes)
	}
	set := func(verb guard.Verbs, text, already string, set state.SetNode) (*apitypes.Change, error) {
		set.Node, set.Also, _ = strings.Cut(nodes, ",")
		ch := ofNodes(verb, nodes, req.Force, text, state.Command{SetNode: &set})
		ch.Already = already
		return r.Submit(ch)
	}
	goTo := func(verb guard.Verbs, what string, setting state.SetNode) (*apitypes.Change, error) {
		return set(verb, ofEach(nodes, func(n string) string { return "node " + n + " goes to " + what }),
			ofEach(nodes, func(n string) string { return "node " + n + " is in " + what })+" already"+nothingChanges, setting)
	}
	leave := func(verb guard.Verbs, setting state.SetNode) (*apitypes.Change, error) {
		if !r.DryRun { // the sentence depends on the state
			if err := r.CatchUp(r.Ctx); err != nil {
				return nil, err
			}
		}
		text := ofEach(nodes, func(n string) string { return r.leaves(n, verb == guard.Online) })
		return set(verb, text, text, setting)
	}
	switch verb {
	case "standby":
		if req.UntilReboot {
			return goTo(guard.Standby, "standby until it boots", state.SetNode{StandbyReboot: new(true)})
		}
		return goTo(guard.Standby, "standby", state.SetNode{Standby: new(true)})
	case "online":
		return leave(guard.Online, state.SetNode{Standby: new(false), StandbyReboot: new(false)})
	case "maintenance":
		return goTo(guard.Hold, "maintenance", state.SetNode{Maintenance: new(true)})
	case "ready":
		return leave(guard.Release, state.SetNode{Maintenance: new(false)})
	case "fence":
		return r.fence(nodes, req)
	case "confirm-off":
		return r.confirmOff(nodes, req)
	}
	return nil, apitypes.Errorf(apitypes.NoSuch, "unknown action %q for a node", verb)
}

func ofNodes(verb guard.Verbs, nodes string, force bool, text string, cmd state.Command) Change {
	return Change{Intent: guard.Intent{Verb: verb, Nodes: strings.Split(nodes, ","), Force: force}, Commands: []state.Command{cmd}, Object: nodes, Text: text}
}

// ofEach says something of each of several nodes, which are separated by commas.
func ofEach(nodes string, text func(node string) string) string {
	var all []string
	for node := range strings.SplitSeq(nodes, ",") {
		all = append(all, text(node))
	}
	return strings.Join(all, "; ")
}

// leaves says what the end of a node's standby, or else of its maintenance, comes to. There may be none, or only
// that of the configuration's text, which no command for a node ends.
func (s *Service) leaves(node string, standby bool) string {
	var view policy.NodeView
	if d, err := s.Backend.Decision(time.Now()); err == nil {
		if i := slices.IndexFunc(d.Plan.Nodes, func(n policy.NodeView) bool { return n.Name == node }); i >= 0 {
			view = d.Plan.Nodes[i]
		}
	}
	set := s.Backend.State().Settings.Nodes[node]
	what, byCommand, is := "maintenance", set.Maintenance, view.Maintenance
	if standby {
		what, byCommand, is = "standby", set.Standby || set.StandbyReboot, view.Standby
	}
	switch {
	case byCommand:
		return "node " + node + " leaves " + what
	case is:
		return "node " + node + " is in " + what + " because of the configuration, not because of a command"
	case standby && view.StandbyOnFail:
		return "node " + node + " is in standby because a resource failed there (on-fail = standby): run 'crm resource cleanup --node " + node + "' to end the standby"
	}
	return "node " + node + " is not in " + what + nothingChanges
}

// Maintenance has the whole cluster left alone, or ends that. It is a setting over the configuration's text:
// applying a file does not end the maintenance in which that is done.
func (r *Request) Maintenance(req apitypes.MaintenanceRequest) (*apitypes.Change, error) {
	ch := Change{Commands: []state.Command{{SetCluster: &state.SetCluster{Maintenance: new(!req.Off)}}}}
	ch.Verb, ch.Text, ch.Already = guard.Hold, "the cluster is entering maintenance", "the cluster is in maintenance already"
	if req.Off {
		ch.Verb, ch.Text, ch.Already = guard.Release, "the cluster leaves maintenance", "the cluster was not put into maintenance by a command"
		if policy.IsTrue(state.Option(r.Backend.State().Config.Policy, "maintenance-mode")) {
			ch.Already = "the cluster is in maintenance because of the configuration, not because of a command"
		}
	}
	ch.Already += nothingChanges
	return r.Submit(ch)
}
