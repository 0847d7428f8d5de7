package roller

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/change/rules"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// judge answers questions on one state. Each of its methods "why…" gives the first reason, or "".
type judge struct {
	preview.World
	st       *state.State
	spec     roll.Spec
	answers  *inquiry.Answers
	decision *decide.Decision // once whyUndecided has found nothing

	withDeferred bool // plan also the work that waits for the end of a maintenance
}

func (j *judge) whyUndecided() string {
	if j.decision == nil {
		d, err := j.Decide(j.st)
		if err != nil {
			return err.Error()
		}
		j.decision = d
	}
	return ""
}

// whyBusy says what the cluster has to finish first.
func (j *judge) whyBusy() string {
	for _, name := range mapkeys.Sorted(j.st.Nodes) {
		if j.st.Nodes[name].Phase == state.PhaseLost || j.st.Fencing[name] != nil {
			return name + " is lost or being fenced"
		}
	}
	for _, id := range mapkeys.Sorted(j.st.Pending) {
		return underWay(j.st.Pending[id].Action)
	}
	if why := j.whyUndecided(); why != "" || len(j.decision.Ready) == 0 {
		return why
	}
	return underWay(j.decision.Ready[0])
}

func underWay(a policy.Action) string {
	return "the " + a.Task + " of " + cmp.Or(state.BaseName(a.Resource), "the node") + " on " + a.Node + " has not finished"
}

// whyAway says why a node takes no orders.
func (j *judge) whyAway(node string) string {
	n := j.st.Nodes[node]
	i := slices.IndexFunc(j.Cluster.Members, func(m apitypes.Member) bool { return m.Name == node })
	switch {
	case n == nil || i < 0 || n.Phase != state.PhaseMember || n.Leaving:
		return node + " is not a member"
	case j.Cluster.Members[i].State != "up" || j.Cluster.Members[i].Incarnation != n.Incarnation:
		return "the daemon of " + node + " is not responding, or has not joined yet"
	}
	return ""
}

// whyNeeded says why the others cannot go on without some nodes. A vote that is suspended while its node is away
// counts as missing: a roll does not use up the reserve that the suspension has made. So does one that a new member has yet to get.
func (j *judge) whyNeeded(nodes []string) string {
	votes, left := 0, 0
	for _, m := range j.Cluster.Members {
		votes += count(m.Voter || m.Rests || !m.Observer && !m.Witness && len(j.Cluster.Members) <= core.MaxVoters)
		sound := m.State == "up" && !m.DiskHangs && len(m.CutFrom) == 0 && (m.Witness || j.whyAway(m.Name) == "")
		left += count(m.Voter && sound && !slices.Contains(nodes, m.Name))
	}
	switch {
	case 2*left > votes || votes == 2 && left == 1 && j.Cluster.Alone == apitypes.AloneReady:
		return ""
	case votes == 2 && left == 1:
		return "the other node of this two-node cluster cannot continue alone yet"
	}
	return "the cluster would lose quorum without " + strings.Join(nodes, " and ")
}

// mayGo previews the standby of some nodes, and says what speaks against it.
func (j *judge) mayGo(nodes []string) (p *preview.Preview, why string) {
	if why := cmp.Or(j.whyAway(nodes[len(nodes)-1]), j.whyUndecided()); why != "" {
		return nil, why
	}
	set := state.SetNode{Node: nodes[0], Also: strings.Join(nodes[1:], ","), Standby: new(true)}
	p, refusal := j.hear(guard.Standby, nodes, set)
	if why := cmp.Or(j.whyNeeded(nodes), refusal); why != "" {
		return p, why
	}
	if down := p.Down(); len(down) > 0 && !j.spec.Force {
		return p, "no other node would run " + plain.Few(down, 3)
	}
	for _, at := range j.decision.Plan.Current {
		if name := state.BaseName(at.Resource); !j.spec.Force && slices.Contains(nodes, at.Node) && lookup.CannotRestartOn(j.st, name, at.Node) {
			return p, name + " would not start again on " + at.Node + ": " + lookup.DegradedOn(j.st, name, at.Node)
		}
	}
	if name := j.serviceOn(p.After.Plan.Placement, nodes...); name != "" && j.spec.Drain {
		return p, name + " cannot be moved off the node, because it is in maintenance, unmanaged or blocked"
	}
	return p, j.whyInMaintenance(nodes...)
}

// whyInMaintenance names a maintenance that postpones the change of some nodes. No monitor would notice a service
// that the change breaks, so the roll would continue to the next node.
func (j *judge) whyInMaintenance(nodes ...string) string {
	if j.spec.Force {
		return ""
	}
	if j.st.InMaintenance() {
		return "the cluster is in maintenance"
	}
	for _, node := range nodes {
		if j.decision.LeavesAlone("", node) {
			return node + " is in maintenance"
		}
	}
	return ""
}

func (j *judge) whyNotOnline(node string) string {
	if why := j.whyUndecided(); why != "" {
		return why
	}
	if _, why := j.hear(guard.Online, []string{node}, state.SetNode{Node: node, Standby: new(false)}); why != "" {
		return node + " cannot be taken out of standby: " + why
	}
	return ""
}

// hear has the rules judge a setting as if an operator had asked for it.
func (j *judge) hear(verb guard.Verbs, nodes []string, set state.SetNode) (p *preview.Preview, refusal string) {
	return j.review(guard.Intent{Verb: verb, Nodes: nodes}, state.Command{SetNode: &set})
}

// review previews a command, and returns the first refusal of the rules.
func (j *judge) review(intent guard.Intent, cmd state.Command) (p *preview.Preview, refusal string) {
	intent.Force = j.spec.Force
	p, err := j.Compare(j.st, j.decision, j.With(j.st, cmd))
	if err != nil {
		return nil, err.Error()
	}
	h := guard.Open(rules.All, &guard.Case{Intent: intent, Preview: p, Command: cmd})
	h.Round(j.answers)
	if refused := h.Verdict().Refusal(false); refused != nil {
		return p, refused.Findings[0].Text + " [" + string(refused.Findings[0].Code) + "]"
	}
	return p, ""
}

// serviceOn names a resource that is active on one of some nodes. A fence device serves nobody.
func (j *judge) serviceOn(list []policy.Placement, nodes ...string) string {
	devices := lookup.FenceDevices(j.st)
	for _, at := range list {
		if name := state.BaseName(at.Resource); lookup.Active(at) && slices.Contains(nodes, at.Node) && !devices[name] {
			return name
		}
	}
	return ""
}

// services says where each healthy service runs, and which ones are promoted.
func (j *judge) services() (ran map[string][]string, promoted []string) {
	ran, devices := map[string][]string{}, lookup.FenceDevices(j.st)
	for _, at := range j.decision.Plan.Current {
		if name := state.BaseName(at.Resource); lookup.Running(at) && !at.Failed && !devices[name] {
			if ran[name] = append(ran[name], at.Node); at.Role == policy.RolePromoted {
				promoted = append(promoted, name)
			}
		}
	}
	return ran, promoted
}
