package decide

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Exposure is a set of nodes that nobody could fence, for one reason.
type Exposure struct {
	Nodes   []string
	Devices []string // that are for them and do not work
	Text    string   // the reason, and what helps

	named   bool       // some device names the nodes, usable or not
	missing [][]string // Devices, by level
	partly  bool       // a level has other devices, which work
}

// mendedBy returns the first of some starts of devices that complete a level, or nil.
func (e *Exposure) mendedBy(starts []*policy.Action, doubts []state.FenceDoubt) []*policy.Action {
	started := map[string]*policy.Action{}
	for _, a := range starts {
		if doubted(doubts, a.Resource, e.Nodes) {
			continue
		}
		started[a.Resource] = a
		for _, level := range e.missing {
			needed := make([]*policy.Action, len(level))
			for i, device := range level {
				needed[i] = started[device]
			}
			if !slices.Contains(needed, nil) {
				return needed
			}
		}
	}
	return nil
}

// Exposed returns those of the given nodes that cannot be fenced. It omits a node whose
// missing fence devices are about to start.
func (d *Decision) Exposed(nodes []string) []Exposure {
	if !FencingEnabled(d.Input.Config) {
		return nil
	}
	return slices.DeleteFunc(exposed(d.Input.Config, d.evidence(), d.Plan, d.Plan.Current, nodes), func(e Exposure) bool {
		var starts []*policy.Action
		for i := range d.Plan.Actions {
			if a := &d.Plan.Actions[i]; startsDevice(a) {
				starts = append(starts, a)
			}
		}
		return e.mendedBy(starts, d.Doubts) != nil
	})
}

// NotYetProtected returns the nodes that [Decision.Exposed] omits because a device is about to start, if that device has never answered.
func (d *Decision) NotYetProtected(nodes []string) []Exposure {
	if !FencingEnabled(d.Input.Config) {
		return nil
	}
	told := d.Exposed(nodes)
	return slices.DeleteFunc(exposed(d.Input.Config, d.evidence(), d.Plan, d.Plan.Current, nodes), func(e Exposure) bool {
		return slices.ContainsFunc(e.Devices, func(device string) bool { return d.devices.answered[device] }) ||
			slices.ContainsFunc(told, func(t Exposure) bool { return slices.Equal(t.Nodes, e.Nodes) })
	})
}

// ExposedAfter returns those of the given nodes that cannot be fenced once the plan is
// carried out.
func (d *Decision) ExposedAfter(nodes []string) []string {
	if !FencingEnabled(d.Input.Config) {
		return nodes
	}
	var out []string
	for _, e := range exposed(d.Input.Config, d.evidence(), d.Plan, d.Plan.Placement, nodes) {
		out = append(out, e.Nodes...)
	}
	slices.Sort(out)
	return out
}

func exposed(c *policy.Config, known evidence, plan *policy.Plan, places []policy.Placement, nodes []string) []Exposure {
	var out []Exposure
	away := map[string]bool{} // a device that was started on a lost node does not count
	for _, n := range plan.Nodes {
		away[n.Name] = !n.Online
	}
	for _, node := range nodes {
		protects := func(device string) bool {
			return slices.ContainsFunc(places, func(p policy.Placement) bool { return p.Resource == device && Works(p) && !away[p.Node] }) &&
				!doubted(known.doubts, device, []string{node}) && !known.lackedByOthers(device, node) ||
				known.standsBy(plan, device, node) || known.comesBack(plan, device, node, away)
		}
		levels, named := usableLevels(c, known.nodes, node)
		found := Exposure{named: named}
		for _, level := range levels {
			missing := slices.DeleteFunc(slices.Clone(level), protects)
			found.missing, found.partly = append(found.missing, missing), found.partly || len(missing) < len(level)
			for _, device := range missing {
				if !slices.Contains(found.Devices, device) {
					found.Devices = append(found.Devices, device)
				}
			}
		}
		if slices.ContainsFunc(found.missing, func(level []string) bool { return len(level) == 0 }) {
			continue
		}
		i := slices.IndexFunc(out, func(e Exposure) bool {
			return slices.EqualFunc(e.missing, found.missing, slices.Equal) && e.named == named && e.partly == found.partly
		})
		if i < 0 {
			i = len(out)
			out = append(out, found)
		}
		out[i].Nodes = append(out[i].Nodes, node)
	}
	for i := range out {
		out[i].Text = out[i].reason(c, plan, known, places)
	}
	return out
}

func (e *Exposure) reason(c *policy.Config, plan *policy.Plan, known evidence, places []policy.Placement) string {
	nodes := strings.Join(e.Nodes, ", ")
	if len(e.Devices) == 0 && e.named {
		return fmt.Sprintf("no fence device can fence %s, because the devices or levels are misconfigured: see 'crm fence levels %s'", nodes, e.Nodes[0])
	}
	if len(e.Devices) == 0 && !static.HasFenceDevice(c) {
		return fmt.Sprintf("no fence device can fence %s: %s", nodes, static.FencingChoices)
	}
	if len(e.Devices) == 0 {
		return fmt.Sprintf("no fence device can fence %s: add a fence block with targets = [%s]", nodes, nodes)
	}
	none := "no fence device"
	if e.partly {
		none = "no complete fence level"
	}
	for _, d := range known.doubts {
		if slices.Contains(e.Nodes, d.Target) && slices.Contains(e.Devices, d.Device) {
			return none + fmt.Sprintf(" protects %s, because %s reported a wrong power state: fix it, then run 'crm fence test %s --shoot'", nodes, d.Device, d.Target)
		}
	}
	for _, device := range e.Devices {
		if known.lackedByOthers(device, e.Nodes[0]) {
			return none + fmt.Sprintf(" protects %s, because every other node lacks the secret or agent of %s: see 'crm status' for their failures", nodes, device)
		}
	}
	for _, p := range places {
		if p.Disabled && slices.Contains(e.Devices, p.Resource) {
			return none + fmt.Sprintf(" for %s works, because %s is stopped: 'crm resource start %s'", nodes, p.Resource, p.Resource)
		}
	}
	if idle := allAre(plan, func(n policy.NodeView) bool { return n.Standby }); idle != "" {
		return none + fmt.Sprintf(" for %s runs, because all nodes are in standby: 'crm node online %s'", nodes, idle)
	}
	if why := e.leftAlone(c, plan, places); why != "" {
		return none + fmt.Sprintf(" for %s runs, because %s", nodes, why)
	}
	if !slices.ContainsFunc(e.Devices, func(device string) bool { return known.hasFailed(device) || !hasNoNode(plan, device) }) {
		return none + fmt.Sprintf(" for %s is known to work, because %s may not run on any available node: try 'crm fence test %s', or allow the device on a node",
			nodes, e.Devices[0], e.Nodes[0])
	}
	if !slices.ContainsFunc(e.Devices, known.hasFailed) {
		return none + fmt.Sprintf(" for %s works yet (%s): 'crm explain %s' shows why the device has not started", nodes, strings.Join(e.Devices, ", "), e.Devices[0])
	}
	return none + fmt.Sprintf(" for %s works yet (%s): see 'crm status' for the failure, then run 'crm resource cleanup %s'",
		nodes, strings.Join(e.Devices, ", "), e.Devices[0])
}

// doubted says whether a device was found to be wrong for one of some nodes.
func doubted(doubts []state.FenceDoubt, device string, nodes []string) bool {
	return slices.ContainsFunc(doubts, func(d state.FenceDoubt) bool { return d.Device == device && slices.Contains(nodes, d.Target) })
}

// leftAlone explains devices that are not started because of maintenance or
// is-managed=false, for example after a reboot in maintenance, and names the command that
// ends this.
func (e *Exposure) leftAlone(c *policy.Config, plan *policy.Plan, places []policy.Placement) string {
	if idle := allAre(plan, func(n policy.NodeView) bool { return n.Maintenance }); idle != "" {
		return fmt.Sprintf("all nodes are in maintenance: 'crm node ready %s'", idle)
	}
	i := slices.IndexFunc(places, func(p policy.Placement) bool { return p.Unmanaged && slices.Contains(e.Devices, p.Resource) })
	if i < 0 {
		return ""
	}
	name := places[i].Resource
	view := static.Read(c)
	switch r := view.Resource(name); {
	case view.Option("maintenance-mode").May(policy.IsTrue):
		return "the cluster is in maintenance: 'crm maintenance off'"
	case r != nil && view.Meta(r, "maintenance").May(policy.IsTrue):
		return fmt.Sprintf("%s is in maintenance: 'crm resource maintenance %s off'", name, name)
	}
	return fmt.Sprintf("%s is not managed: 'crm resource manage %s'", name, name)
}

// allAre returns the first online node if so holds for all online nodes, and "" otherwise.
// If all are in standby, for example, fence devices run nowhere without being faulty.
func allAre(plan *policy.Plan, so func(policy.NodeView) bool) string {
	first := ""
	for _, n := range plan.Nodes {
		switch {
		case !n.Online || n.Remote:
		case !so(n):
			return ""
		case first == "":
			first = n.Name
		}
	}
	return first
}
