package preview

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Supposition is a cluster in which imagined events have happened, all at the same moment.
type Supposition struct {
	State   *state.State
	cluster apitypes.Cluster
	now     time.Time

	Quorum bool
	Lost   []string         // nodes
	cut    map[string][]int // links that are down, by member
	Asked  []Asked          // the events that are operators' commands
	Notes  []string         // what the events lead to before the policy is asked
}

// Asked is an imagined event that an operator would bring about, such as node-standby of n1.
type Asked struct{ Event, Object string }

// Suppose imagines events such as "node-fail=n2" on a state.
func Suppose(s *state.State, c apitypes.Cluster, events []string, now time.Time) (*Supposition, error) {
	p := &Supposition{State: s, cluster: c, now: now, Quorum: c.Quorum, cut: map[string][]int{}}
	for _, text := range events {
		if err := p.event(text); err != nil {
			return nil, err
		}
	}
	if err := p.isolate(); err != nil {
		return nil, err
	}
	p.countVotes()
	if len(events) > 0 {
		p.noteStrays()
		p.noteFencing()
	}
	return p, nil
}

func (p *Supposition) event(text string) error {
	what, object, _ := strings.Cut(text, "=")
	yes, no := true, false
	started, stopped := string(policy.RoleStarted), string(policy.RoleStopped)
	var cmd state.Command
	switch what {
	case "quorum-lost":
		p.Quorum = false
		return nil
	case "node-fail":
		return p.nodeFails(object)
	case "link-fail":
		return p.linkFails(object)
	case "resource-fail":
		return p.resourceFails(object)
	case "node-standby":
		cmd.SetNode = &state.SetNode{Node: object, Standby: &yes}
	case "node-online":
		cmd.SetNode = &state.SetNode{Node: object, Standby: &no, StandbyReboot: &no, Maintenance: &no}
	case "node-maintenance":
		cmd.SetNode = &state.SetNode{Node: object, Maintenance: &yes}
	case "resource-stop":
		cmd.SetResource = &state.SetResource{Resource: object, TargetRole: &stopped}
	case "resource-start":
		cmd.SetResource = &state.SetResource{Resource: object, TargetRole: &started}
	case "ticket-grant", "ticket-revoke", "ticket-standby", "ticket-activate":
		if !slices.Contains(p.State.TicketNames(), object) {
			return apitypes.Errorf(apitypes.NoSuch, "there is no ticket %.60q: see 'crm ticket list'", object)
		}
		cmd.SetTicket, _ = TicketCommand(object, strings.TrimPrefix(what, "ticket-"))
		return p.apply(cmd)
	default:
		return apitypes.Errorf(apitypes.BadRequest, "cannot simulate %q: use one of the events in 'crm plan --help', such as node-fail=NODE", text)
	}
	p.Asked = append(p.Asked, Asked{what, object})
	return p.apply(cmd)
}

func (p *Supposition) apply(cmd state.Command) error {
	next, err := lookup.Imagine(p.State, cmd, p.now)
	if err == nil {
		p.State = next
	}
	return err
}

func (p *Supposition) note(format string, args ...any) {
	p.Notes = append(p.Notes, fmt.Sprintf(format, args...))
}

func (p *Supposition) nodeFails(name string) error {
	n := p.State.Nodes[name]
	isWitness := func(m apitypes.Member) bool { return m.Name == name && m.Witness }
	switch {
	case slices.Contains(p.Lost, name):
		return nil
	case n == nil && !slices.ContainsFunc(p.cluster.Members, isWitness):
		return apitypes.Errorf(apitypes.NoSuch, "cannot simulate the failure: there is no node %s", name)
	}
	p.Lost = append(p.Lost, name)
	if n == nil {
		return nil
	}
	if n.Phase != state.PhaseMember {
		p.note("%s is down already", name)
		return nil
	}
	return p.apply(state.Command{Lost: &state.Lost{Node: name, Boot: n.Boot}})
}

// linkFails takes "n2:1", a member's link, or "1", that link of all members.
func (p *Supposition) linkFails(object string) error {
	name, number, ofOne := strings.Cut(object, ":")
	if !ofOne {
		number = name
	}
	link, err := strconv.Atoi(number)
	found := false
	for _, m := range p.cluster.Members {
		if err == nil && link >= 0 && link < len(m.Addresses) && (!ofOne || m.Name == name) {
			p.cut[m.Name], found = append(p.cut[m.Name], link), true
		}
	}
	if !found {
		return apitypes.Errorf(apitypes.NoSuch, "there is no link %s: specify LINK or NODE:LINK, with a link number from 'crm cluster links'", object)
	}
	return nil
}

// isolate loses the members that have no link left. Where that is all of them, nobody is left to
// find the others lost.
func (p *Supposition) isolate() error {
	var alone, reached []string
	for _, m := range p.cluster.Members {
		switch {
		case m.State != "up" || slices.Contains(p.Lost, m.Name):
		case len(p.cut[m.Name]) > 0 && !p.hasLink(m):
			alone = append(alone, m.Name)
		default:
			reached = append(reached, m.Name)
		}
	}
	switch {
	case len(p.cut) == 0 || len(alone)+len(reached) < 2:
		return nil
	case len(alone) == 0:
		p.note("another link carries the cluster's messages, so no node is lost; the effect on resources that use the failed network is not simulated")
		return nil
	case len(alone)+len(reached) == 2 && p.cluster.Voters == 2:
		p.note("the two nodes lose contact, and the higher-priority node fences its peer if a fence device is reachable; this plan assumes the loss of %s", alone[len(alone)-1])
		return p.nodeFails(alone[len(alone)-1])
	case len(reached) == 0:
		p.Quorum = false
		p.note("no node can reach another node, so none has quorum")
		return nil
	}
	for _, name := range alone {
		p.note("%s has no working link left, so the other nodes consider it lost", name)
		if err := p.nodeFails(name); err != nil {
			return err
		}
	}
	return nil
}

// hasLink says whether a member has a link that is neither cut nor down already.
func (p *Supposition) hasLink(m apitypes.Member) bool {
	for i := range m.Addresses {
		down := m.Name != p.cluster.Self && i < len(m.Links) && !m.Links[i].Up
		if !down && !slices.Contains(p.cut[m.Name], i) {
			return true
		}
	}
	return false
}

// countVotes finds whether the members that are left can decide. Exactly half of the voters can,
// once they have fenced the other half, provided that all were there before.
func (p *Supposition) countVotes() {
	voters, up, left := 0, 0, 0
	for _, m := range p.cluster.Members {
		if !m.Voter {
			continue
		}
		voters++
		if m.State == "up" {
			up++
			if !slices.Contains(p.Lost, m.Name) {
				left++
			}
		}
	}
	for _, b := range health.BrokenPaths(p.State) { // a node at one end has not counted the other as up anyway
		if left < up && !slices.Contains(p.Lost, b.Node) && !slices.Contains(p.Lost, b.DeafTo) && p.cluster.Self != b.Node && p.cluster.Self != b.DeafTo {
			p.note("%s cannot reach %s, so only one of them remains in the cluster", b.Node, b.DeafTo)
			left--
			break
		}
	}
	switch {
	case !p.Quorum || left == up || 2*left > voters:
	case static.AllStandalone(p.State.Config.Policy):
		p.note("%d of %d voters are left, which is not a quorum: the resources fail over nevertheless, because they have requires = \"nothing\"", left, voters)
	case 2*left == voters && up == voters:
		p.note("only half of the voting nodes remain: they can continue only after the other half has been fenced")
	default:
		p.Quorum = false
		p.note("%d of %d voters are left, which is not a quorum: no node is fenced, and nothing is recovered", left, voters)
	}
}

// noteFencing warns that the plan rests on a fencing which has failed when it was last tried, or on
// a watchdog that is not armed.
func (p *Supposition) noteFencing() {
	for _, node := range p.Lost {
		n := p.State.Nodes[node]
		if last := health.LastTrial(p.State, node); n != nil && p.Quorum && last.Fault != "" && last.At > n.Proven.At && decide.FencingEnabled(p.State.Config.Policy) {
			p.note("fencing of %s failed its last %s (%s): until fencing is fixed, the node's resources will NOT fail over", node, last.Kind, last.Fault)
		} else if c := p.State.Config.Policy; decide.FencingEnabled(c) && health.RestsOnUnarmed(p.State, fencejob.Devices(c), node) {
			p.note("%s", health.UnarmedText(node))
		}
	}
}

// resourceFails lets the monitor of a resource find it stopped. Of a group the first member
// fails, of a clone the promoted instance, or else one instance.
func (p *Supposition) resourceFails(name string) error {
	r := state.FindResource(p.State.Config.Policy, name)
	if r == nil {
		return apitypes.Errorf(apitypes.NoSuch, "cannot simulate the failure: there is no resource %s", name)
	}
	for len(r.Children) > 0 {
		r = &r.Children[0]
	}
	var victim *state.Result
	for _, node := range mapkeys.Sorted(p.State.Nodes) {
		n := p.State.Nodes[node]
		for instance, h := range n.History {
			if state.BaseName(instance) != r.ID || n.Phase != state.PhaseMember || !n.MayRun(instance) {
				continue
			}
			last, _ := h.LastRecord(instance)
			rec := policy.OpRecord{RC: int64(agents.NotRunning), TransitionID: last.TransitionID, Digest: last.Digest, ExitReason: "imagined"}
			promoted := last.Operation == policy.TaskPromote || last.RC == int64(agents.RunningMaster)
			if promoted {
				rec.ExpectedRC = int64(agents.RunningMaster)
			}
			if victim == nil || promoted {
				victim = &state.Result{Node: node, Incarnation: n.Incarnation, Resource: instance, Record: rec}
			}
		}
	}
	if victim == nil {
		p.note("%s is not running, so it cannot fail", name)
		return nil
	}
	p.note("%s crashes on %s", r.ID, victim.Node)
	return p.apply(state.Command{Result: victim})
}

// noteStrays says which starts of a plan may not happen, because the probe before them finds a copy.
func (p *Supposition) noteStrays() {
	for _, node := range mapkeys.Sorted(p.State.Nodes) {
		if n := p.State.Nodes[node]; n.Phase == state.PhaseMember && len(n.Strays()) > 0 {
			p.note("%s runs a manually started copy of %s: the cluster adopts that copy, or stops it before starting another",
				node, strings.Join(mapkeys.Sorted(n.Strays()), ", "))
		}
	}
}
