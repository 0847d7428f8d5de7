package roller

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbhealth"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// handOver moves the promoted role of a clone away from a node.
func (l *look) handOver(clone, node string) state.StepRoll {
	target, err := l.Elsewhere(l.st, clone, []string{node})
	if err != nil {
		return l.waitUpTo(l.r.Timeout, err.Error())
	}
	return l.move(clone, target)
}

// takeBack closes a failed roll. A service that fails on an updated node first moves to the restored node.
func (l *look) takeBack(t *roll.Turn) state.StepRoll {
	name, why := l.failsClients(t)
	if why == "" || l.superseded(t) {
		l.endSuccession(t.Work.Watch)
		return fail(t.Failed)
	}
	top := decide.TopsOf(l.st.Config.Policy).Of(name).ID
	if ban := t.BanID(top); slices.ContainsFunc(l.st.Settings.Rules, func(r state.ManualRule) bool { return r.ID == ban }) {
		l.command = &state.Command{ClearRules: &state.ClearRules{Resource: top, ID: ban}}
		return state.StepRoll{}
	}
	return l.move(top, t.Node)
}

// move moves a resource, or the promoted role of a clone, as 'crm resource move' does.
func (l *look) move(resource, target string) state.StepRoll {
	why := resource + " has not moved to " + target
	if next, needed := db.SuccessorOf(l.st, resource, target); needed {
		if name := db.WantedAttribute(next.Database.ID); l.st.Nodes[target].Attributes[name] == "" {
			l.command = &state.Command{SetAttribute: &state.SetAttribute{Node: target, Name: name, Value: "yes"}}
		}
	} else if l.st.Settings.Moves[resource].Node != target {
		move := state.Command{StartMove: &state.Move{Resource: resource, Node: target, Until: l.Now.Add(l.Cluster.ClockOffset + Limit).Unix()}}
		if _, refusal := l.review(guard.Intent{Verb: guard.Move, Resource: resource, Nodes: []string{target}}, move); refusal != "" {
			why = refusal
		} else {
			l.command = &move
		}
	}
	step := l.waitUpTo(l.r.Timeout, why)
	if step.Stop != "" {
		l.command = nil
	}
	return step
}

// endSuccession removes an attribute that move has set.
func (l *look) endSuccession(primitives []string) {
	for _, node := range mapkeys.Sorted(l.st.Nodes) {
		for _, name := range primitives {
			if l.st.Nodes[node].Attributes[db.WantedAttribute(name)] != "" && l.st.Nodes[node].Promoted(name) {
				l.command = &state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: db.WantedAttribute(name), Delete: true}}
			}
		}
	}
}

// divert waits until dependent resources and connections have left the node. The turn is postponed if a recovery may
// need the node, if its work has changed, or if the node is idle and another node must test the change first.
func (l *look) divert(t *roll.Turn) state.StepRoll {
	now := l.workOn(t.Node)
	if l.whyRecovering() != "" || !slices.Equal(slices.Concat(now.Files, now.Restart, now.Parameters), slices.Concat(t.Work.Files, t.Work.Restart, t.Work.Parameters)) {
		return advance(roll.Queued, t.Node)
	}
	if now.idle && (l.whyReportMissing() != "" || l.runningNodeHasWork() || l.whyIdleWaits(now) != "") {
		return advance(roll.Queued, t.Node)
	}
	if why := l.whyChanging(t.Node, now.Work); why != "" {
		return l.waitUpTo(Limit+l.r.DrainLimit, why)
	}
	for _, name := range t.Work.Drains {
		counted := l.answers.Counted(l.balancers(), name)
		if counted == nil || counted.Damage != "" {
			return l.waitUpTo(l.r.Timeout+l.r.DrainLimit, "the load balancer of "+name+" has not confirmed that it is draining connections")
		}
		if open := serverIn(counted, t.Node).Connections; open > 0 && l.Now.Sub(l.since) < l.r.DrainLimit {
			return state.StepRoll{Waits: fmt.Sprintf("%s has %s to %s", name, plain.Count(open, "open connection"), t.Node)}
		}
	}
	return advance(roll.Running, t.Node)
}

func serverIn(st *balance.Status, name string) balance.ServerStatus {
	if st != nil {
		if i := slices.IndexFunc(st.Servers, func(s balance.ServerStatus) bool { return s.Name == name }); i >= 0 {
			return st.Servers[i]
		}
	}
	return balance.ServerStatus{}
}

// whyServerFails runs the checks of the virtual servers that have drained the node.
func (l *look) whyServerFails(t *roll.Turn) (why string) {
	v := l.balancers()
	for _, r := range v.VirtualServers() {
		if service, ok := v.InUse(r); ok && len(service.Checks) > 0 && slices.Contains(t.Work.Drains, r.ID) {
			own := lists.Filter(v.Members(service), func(s balance.Server) bool { return s.Name == t.Node })
			for _, f := range l.answers.Failures([]inquiry.Trial{inquiry.ServerTrial(r.ID, cmp.Or(v.Director(r.ID), t.Node), service, own)}) {
				why = t.Node + " fails a check of " + r.ID + ": " + inquiry.Discreet(l.st, f.Answer)
			}
		}
	}
	return why
}

// whyNotInRotation waits for both the director and the log, because the next drain is checked against the log.
func (l *look) whyNotInRotation(t *roll.Turn) string {
	for _, vs := range lbhealth.VirtualServers(l.balancers()) {
		if !slices.Contains(t.Work.Drains, vs.Resource) || l.st.Settings.Servers[vs.Resource][t.Node].Drain.Holds(l.Now) {
			continue
		}
		if serverIn(&vs.Status, t.Node).State != balance.Good || serverIn(l.answers.Counted(l.balancers(), vs.Resource), t.Node).State != balance.Good {
			return t.Node + " has not passed the checks of " + vs.Resource
		}
	}
	return ""
}
