package decide

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Decision is a plan seen from the state it was made on: what may begin now, and
// what is held back because no fence device protects it.
type Decision struct {
	Index  uint64 // of the state
	At     time.Time
	Input  policy.Input // what the plan follows from
	Plan   *policy.Plan
	Ready  []policy.Action // no predecessor of theirs is left, and nothing holds them
	Gated  []policy.Blocked
	Spared []Spared
	Doubts []state.FenceDoubt // fence devices that protect a node in the configuration only
	Pauses []Pause            // of crash-looping resources; only a daemon's controller knows them

	CrashLoops []CrashLoop // likewise
	Flapping   []Flapping
	NotEmptied []Spared // failures whose on-fail = standby is not followed

	// Finishing has the tokens of the job attempts that a roll lets finish. Only a daemon's controller knows them.
	Finishing map[uint64]bool

	bans     map[string]policy.Reason // the temporary bans, by id, with their reasons
	missed   []policy.Blocked         // actions left out because their node cannot be fenced; see avoidUnfenceable
	diverted []ban                    // bans without which a resource would have started on an unfit node
	evicted  []ban                    // bans for which a resource leaves a node that is cut off

	devices evidence
	held    map[string]bool // the actions that the gate holds back, by id
}

// Decide is [DecideNeeding] for a cluster that keeps its majority without any one node.
func Decide(s *state.State, now time.Time, dc string, quorum bool) (*Decision, error) {
	return DecideNeeding(s, now, dc, quorum)
}

// DecideNeeding and [Draft] are the only path from a state to a decision. The controller acts on the
// result, which also shows an operator what a change would do. dc is the
// leader, and needed are the nodes without which there would be no majority.
func DecideNeeding(s *state.State, now time.Time, dc string, quorum bool, needed ...string) (*Decision, error) {
	d, err := planAndGate(s, now, dc, quorum, needed)
	if err == nil {
		d.listReady(s)
		d.addReasons(s)
	}
	return d, err
}

// Draft is [DecideNeeding] without Ready, for a caller that changes the plan and then calls [FindReady].
func Draft(s *state.State, now time.Time, dc string, quorum bool, needed ...string) (*Decision, error) {
	d, err := planAndGate(s, now, dc, quorum, needed)
	if err == nil {
		d.addReasons(s)
	}
	return d, err
}

func planAndGate(s *state.State, now time.Time, dc string, quorum bool, needed []string) (*Decision, error) {
	in, unfit := s.Input(now.Truncate(time.Second), dc, quorum), UnfitNodes(s, now)
	in.Config = duringDrill(s, in.Config)
	d := &Decision{Index: s.Index, At: now, Input: in, Doubts: s.FenceDoubts, devices: evidenceOf(s), bans: map[string]policy.Reason{}}
	if err := d.plan(&sparing{s: s, c: in.Config, dc: dc, quorum: quorum, needed: needed}); err != nil {
		return nil, err
	}
	if err := d.placeAround(s, unfit); err != nil {
		return nil, err
	}
	d.tellBans()
	d.applyGate(s)
	if err := d.avoidUnfenceable(s); err != nil {
		return nil, err
	}
	d.stopStaleCopies(s)
	d.noteFlapping(s, unfit)
	return d, nil
}

func (d *Decision) addReasons(s *state.State) {
	tellRemoved(d.Plan, d.Input.Config, s.Removed)
	tellUntried(d.Plan, s)
	tellRetried(d.Plan, s)
	TellPassedOver(s, d.Plan.Actions)
}

// plan runs the engine, and again if a failure would empty or fence a node that must be spared.
func (d *Decision) plan(p *sparing) (err error) {
	if d.Plan, err = d.again(d.Input.Config); err != nil {
		return err
	}
	if err = d.limitStandby(); err != nil {
		return err
	}
	if d.Spared = p.spare(d.Plan); len(d.Spared) == 0 {
		return nil
	}
	overlay(d.Input.Status, policy.AttrSpared, d.Spared)
	if d.Plan, err = d.again(d.Input.Config); err != nil {
		return err
	}
	return d.limitStandby() // the engine does not consider a standby for a node that it would fence
}

// limitStandby runs the engine again if on-fail = "standby" would empty a node that must stay in service.
func (d *Decision) limitStandby() (err error) {
	more := notEmptied(d.Plan)
	if len(more) == 0 {
		return nil
	}
	d.NotEmptied = append(d.NotEmptied, more...)
	overlay(d.Input.Status, policy.AttrNotEmptied, d.NotEmptied)
	d.Plan, err = d.again(d.Input.Config)
	return err
}

// again runs the engine on the decision's status with a configuration.
func (d *Decision) again(c *policy.Config) (*policy.Plan, error) {
	plan, err := policy.Decide(policy.Input{Now: d.Input.Now, Config: c, Status: d.Input.Status})
	if err == nil {
		tellSpared(plan, d.Spared)
	}
	return plan, err
}

// FindReady finds what of the plan may begin now.
func FindReady(d *Decision, s *state.State) {
	d.applyGate(s)
	d.listReady(s)
}

func (d *Decision) applyGate(s *state.State) {
	stopBeforeClearing(s, d.Plan)
	d.Ready, d.Gated = nil, slices.Clone(d.missed)
	d.held = gate(d.Input.Config, s, d.Plan, &d.Gated)
}

func (d *Decision) listReady(s *state.State) {
	waits := waiting(d.Plan, InFlightKeys(s))
	var ready []*policy.Action // they are large, and may be a small part of many thousands
	for i := range d.Plan.Actions {
		if a := &d.Plan.Actions[i]; a.Kind != policy.PseudoAction && !waits[a.ID] && !d.held[a.ID] {
			ready = append(ready, a)
		}
	}
	d.Ready = slices.Grow(d.Ready, len(ready))
	for _, a := range ready {
		d.Ready = append(d.Ready, *a)
	}
}

// waiting tells which actions have a real predecessor in the plan. A pseudo action carries
// orderings: its successors wait for its predecessors. What has been done is not in the
// plan any more, so what is left is undone. flying are the operations in flight: some are
// of an earlier plan.
func waiting(p *policy.Plan, flying map[string]bool) map[string]bool {
	pseudo, waits := pseudoIn(p), map[string]bool{}
	for i := range p.Actions { // predecessors come first
		a := &p.Actions[i]
		for _, id := range a.After {
			if isPseudo, known := pseudo(id); known && (!isPseudo || waits[id]) || !known && flying[id] {
				waits[a.ID] = true
				break
			}
		}
	}
	return waits
}

// pseudoIn returns a function that looks up an action by id. Probes can be most of a plan, and few of them are
// looked up, so they are indexed only as far as necessary.
func pseudoIn(p *policy.Plan) func(id string) (pseudo, known bool) {
	index, probes := map[string]bool{}, make([]string, 0, len(p.Actions))
	for i := range p.Actions {
		if a := &p.Actions[i]; a.Kind == policy.ResourceAction && a.Task == policy.TaskMonitor && a.IntervalMS == 0 {
			probes = append(probes, a.ID)
		} else {
			index[a.ID] = a.Kind == policy.PseudoAction
		}
	}
	return func(id string) (pseudo, known bool) {
		for pseudo, known = index[id]; !known && len(probes) > 0; probes = probes[1:] {
			index[probes[0]], known = false, probes[0] == id
		}
		return pseudo, known
	}
}

// LeavesAlone says whether the cluster takes no action on a resource on a node: the node,
// the resource or everything is in maintenance, or the resource is not managed.
func (d *Decision) LeavesAlone(resource, node string) bool {
	return slices.ContainsFunc(d.Plan.Nodes, func(n policy.NodeView) bool { return n.Name == node && n.Maintenance }) ||
		slices.ContainsFunc(d.Plan.Current, func(p policy.Placement) bool {
			return p.Unmanaged && p.Node == node && state.BaseName(p.Resource) == state.BaseName(resource)
		})
}

// OnlyLeftAlone returns the little of a decision that LeavesAlone needs, for those who keep it long.
func (d *Decision) OnlyLeftAlone() *Decision {
	plan := &policy.Plan{Nodes: d.Plan.Nodes}
	for _, p := range d.Plan.Current {
		if p.Unmanaged {
			plan.Current = append(plan.Current, p)
		}
	}
	return &Decision{Index: d.Index, At: d.At, Plan: plan}
}
