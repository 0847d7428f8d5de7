package decide

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// A resource is kept off the nodes that are unfit for it by bans that last for one decision. The engine
// decides again with them, and its plan is adopted unless it costs more than a ban is worth.
//
// Invariants:
//
//   - No running resource is stopped because its node could not start it again.
//   - If no fit node can take a resource, its bans are dropped: an unfit node is better than none.
//   - The number of engine runs does not grow with the number of resources.

// precedence lists the causes in the order in which they get their bans. A later ban may not undo an earlier
// one, so what is sure to fail comes first.
var precedence = []struct {
	why  []finding.Code
	rule string // of the reason in a plan
}{
	{[]finding.Code{fault.FileNotPlaced}, "unfit"},
	{[]finding.Code{fault.SecretMissing, fault.CannotStart}, "unfit"},
	{[]finding.Code{PromotionFails}, ruleFailedTooOften},
	{[]finding.Code{Displaces}, RuleUntried},
	{[]finding.Code{NotReached}, "reaches"},
	{[]finding.Code{fault.DropsClients, fault.ServesNobody}, "firewall"},
	{[]finding.Code{Flaps}, ruleFailedTooOften},
	{[]finding.Code{reachUnproven}, "reaches"},
	{[]finding.Code{InstanceFailed}, "recovering"},
}

// cost is the most that a ban may do to the plan.
type cost int

const (
	costsNothing  cost = iota // nothing more stops
	costsAMove                // resources may move, but none stays down
	costsOthers               // other resources may stay down
	costsAnything             // so may the resource itself
)

// ban keeps a top-level resource, or only its promoted role, off a node.
type ban struct {
	Unfit
	rule string
	top  *policy.Resource
	cost cost
}

func (b ban) id() string { return string(b.Why) + "-" + b.Resource + "-on-" + b.Node }

func (b ban) reason() policy.Reason {
	return policy.Reason{Rule: b.rule, Object: b.Resource, Text: b.Text}
}

func (b ban) constraint() policy.Constraint {
	l := &policy.Location{ID: b.id(), Resource: b.top.ID, Node: b.Node, Score: "-INFINITY"}
	if b.Why == PromotionFails || (b.Why == NotReached || b.Why == reachUnproven) && promotable(b.top) {
		l.Role = string(policy.RolePromoted)
	}
	return policy.Constraint{Location: l}
}

// placer is one run of placeAround.
type placer struct {
	*Decision
	s       *state.State
	unfit   []Unfit
	needs   []reach.Need
	tops    TopIndex
	related Relations
	tried   map[string]bool // bans, by id
}

// placeAround changes the plan so that it avoids unfit nodes.
func (d *Decision) placeAround(s *state.State, unfit []Unfit) error {
	needs := doubtfulNeeds(s)
	if len(unfit)+len(needs) == 0 && len(s.FailingApart()) == 0 && !slices.ContainsFunc(d.Plan.Current, failedInstance) {
		return nil
	}
	p := &placer{Decision: d, s: s, unfit: unfit, needs: needs, tops: TopsOf(d.Input.Config), tried: map[string]bool{}}
	if p.goesAhead() {
		return nil
	}
	for _, rank := range precedence {
		for range len(s.Nodes) { // a new plan may call for more bans
			bans := p.bans(rank.why, rank.rule)
			if len(bans) == 0 {
				break
			}
			if err := p.try(bans); err != nil {
				return err
			}
		}
	}
	return nil
}

// goesAhead reports whether the plan starts something and needs no ban, so that a failover does not wait for
// the engine again. A plan at rest gets its bans anyway: explanations show them.
func (p *placer) goesAhead() bool {
	if !slices.ContainsFunc(p.Plan.Actions, func(a policy.Action) bool { return Begins(a.Task) }) {
		return false
	}
	placed := p.tops.active(p.Plan.Placement)
	for _, rank := range precedence {
		if slices.ContainsFunc(p.bans(rank.why, rank.rule), func(b ban) bool { return b.cost > costsNothing || placed[TopOn{b.top, b.Node}] }) {
			return false
		}
	}
	return true
}

// bans returns those for some causes that apply to the plan and were not tried.
func (p *placer) bans(why []finding.Code, rule string) (out []ban) {
	unfit := p.unfit
	switch why[0] {
	case Displaces:
		unfit = displacing(p.s, p.Input.Config, p.Plan)
	case NotReached:
		unfit = p.cutOff()
	case reachUnproven:
		unfit = p.unproven()
	case InstanceFailed:
		unfit = p.recovering()
	}
	var weigh func(ban) (cost, bool)
	listed := map[string]bool{}
	for _, u := range unfit {
		b := ban{Unfit: u, rule: rule, top: p.tops.Of(u.Resource)}
		if !slices.Contains(why, u.Why) || b.top == nil || p.tried[b.id()] || listed[b.id()] {
			continue
		}
		if weigh == nil {
			weigh = p.scale()
		}
		if b.cost, listed[b.id()] = weigh(b); listed[b.id()] {
			out = append(out, b)
		}
	}
	return out
}

// scale returns a function that says what a ban may cost, and whether it applies to the plan at all.
func (p *placer) scale() func(ban) (cost, bool) {
	unfenceable := len(p.exposedNodes()) > 0 // nothing may start there, so the gate needs all other nodes
	running, staying, sent, useless := p.tops.active(p.Plan.Current), p.staying(), p.sent(), p.useless()
	return func(b ban) (cost, bool) {
		switch set := (setOn{p.related.Of(p.s, b.top.ID), b.Node}); {
		case b.Why == Displaces:
			return costsAnything, true
		case b.Why == fault.FileNotPlaced && b.top.Kind == policy.Clone: // a blocked instance would block the resources placed with it
			return costsAnything, !staying[TopOn{b.top, b.Node}] && slices.ContainsFunc(mapkeys.Sorted(p.s.Nodes), func(node string) bool {
				return p.s.Nodes[node].Phase == state.PhaseMember && len(p.s.Nodes[node].Receipt.Unusable) == 0
			})
		case b.Why == PromotionFails:
			return costsOthers, passesOver(p.s, p.Plan, b.Resource, b.Node)
		case b.Why == NotReached:
			return costsAMove, true
		case unfenceable:
			return costsNothing, false
		case b.Why == Flaps:
			return costsAMove, true
		case sent[set], b.top.Class == "stonith":
			return costsNothing, false
		case b.Why == reachUnproven, b.Why == InstanceFailed:
			return costsNothing, true
		case useless[set] && running[TopOn{b.top, b.Node}] && slices.Contains(fault.Objections, b.Why):
			return costsAMove, true
		}
		return costsNothing, !staying[TopOn{b.top, b.Node}]
	}
}

// staying returns where resources have a part that the plan neither restarts nor recovers elsewhere.
func (p *placer) staying() map[TopOn]bool {
	planned := changesOf(p.Plan)
	return p.tops.active(slices.DeleteFunc(slices.Clone(p.Plan.Current), func(x policy.Placement) bool {
		name := state.BaseName(x.Resource)
		return planned[change{policy.TaskStop, name, x.Node}] && (x.Failed || planned[change{policy.TaskStart, name, x.Node}])
	}))
}

// setOn is a set of related resources on a node.
type setOn struct{ set, node string }

// sent returns where operators move resources. They were warned, or used force.
func (p *placer) sent() map[setOn]bool {
	out := map[setOn]bool{}
	for _, m := range p.s.Settings.Moves {
		if top := p.tops[m.Resource]; !m.Holds || top != nil && top.Kind == policy.Clone { // any other hold is only a stickiness
			out[setOn{p.related.Of(p.s, m.Resource), m.Node}] = true
		}
	}
	for _, r := range p.s.Settings.Rules {
		if r.Expires != 0 && r.Pins(r.Resource) {
			out[setOn{p.related.Of(p.s, r.Resource), r.Node}] = true
		}
	}
	return out
}

// useless returns where a set runs and none of its resources that forward clients serves any. A director that
// drops only some clients stays, since a move would drop more.
func (p *placer) useless() map[setOn]bool {
	ended, dropping := map[[2]string]bool{}, map[setOn]bool{}
	for _, u := range p.unfit {
		if u.Why == fault.ServesNobody {
			ended[[2]string{u.Resource, u.Node}], dropping[setOn{p.related.Of(p.s, u.Resource), u.Node}] = true, true
		}
	}
	out := map[setOn]bool{}
	for _, x := range p.Plan.Current {
		if at := (setOn{p.related.Of(p.s, x.Resource), x.Node}); dropping[at] && x.Role != policy.RoleStopped {
			h := p.s.Nodes[x.Node].History[x.Resource]
			serves := h != nil && trait.Balancer.Has(h.Class, h.Type) && !ended[[2]string{x.Resource, x.Node}]
			out[at], dropping[at] = !serves, !serves
		}
	}
	return out
}

// try decides again with some bans, and drops the costly ones until the plan is good.
func (p *placer) try(bans []ban) error {
	for _, b := range bans {
		p.tried[b.id()] = true
	}
	for tries := len(p.s.Nodes) + 2; tries > 0 && len(bans) > 0; tries-- {
		config := *p.Input.Config
		config.Constraints = slices.Clone(config.Constraints)
		for _, b := range bans {
			config.Constraints = append(config.Constraints, b.constraint())
		}
		plan, err := p.again(&config)
		if err != nil {
			return err
		}
		if harmed := p.harmed(bans, plan); len(harmed) > 0 {
			bans = p.relax(bans, harmed)
			continue
		}
		placed := p.tops.active(p.Plan.Placement)
		for _, b := range bans {
			if p.Decision.bans[b.id()] = b.reason(); b.cost == costsNothing && placed[TopOn{b.top, b.Node}] {
				p.diverted = append(p.diverted, b)
			} else if b.Why == NotReached && placed[TopOn{b.top, b.Node}] {
				p.evicted = append(p.evicted, b)
			}
		}
		p.Input.Config, p.Plan = &config, plan
		break
	}
	return nil
}

// harmed returns the resources to which another plan does more than the bans may cost.
func (p *placer) harmed(bans []ban, plan *policy.Plan) map[*policy.Resource]bool {
	most, bySet, banned := costsNothing, map[string]cost{}, map[*policy.Resource]bool{}
	for _, b := range bans {
		set := p.related.Of(p.s, b.top.ID)
		most, bySet[set], banned[b.top] = max(most, b.cost), max(bySet[set], b.cost), true
	}
	harmed, placed := map[*policy.Resource]bool{}, p.tops.worth(plan.Placement, nil)
	for top, worth := range p.tops.worth(p.required(bans), nil) {
		if top != nil && placed[top] < worth && (most < costsOthers || most == costsOthers && banned[top]) {
			harmed[top] = true
		}
	}
	planned := changesOf(p.Plan)
	for c := range changesOf(plan) {
		allowed, hasBans := bySet[p.related.Of(p.s, c.primitive)]
		if !hasBans {
			allowed = most
		}
		if top := p.tops[c.primitive]; top != nil && Ends(c.task) && !planned[c] && allowed == costsNothing {
			harmed[top] = true
		}
	}
	for _, name := range p.needingRestart(bans, plan) {
		harmed[p.tops[name]] = true
	}
	return harmed
}

// relax drops the bans that are the likeliest cause of a harm: those of the harmed resources, or else of related ones,
// or else of one resource that they turn away. Nodes where a promotion fails take turns instead.
func (p *placer) relax(bans []ban, harmed map[*policy.Resource]bool) []ban {
	if bans[0].Why == PromotionFails {
		return takeTurns(p.s, bans, harmed, p.At)
	}
	sets, placed, last := map[string]bool{}, p.tops.active(p.Plan.Placement), bans[0].top
	for top := range harmed {
		sets[p.related.Of(p.s, top.ID)] = true
	}
	for _, b := range bans {
		if placed[TopOn{b.top, b.Node}] {
			last = b.top
		}
	}
	for _, guilty := range []func(ban) bool{
		func(b ban) bool { return harmed[b.top] },
		func(b ban) bool { return sets[p.related.Of(p.s, b.top.ID)] },
	} {
		if slices.ContainsFunc(bans, guilty) {
			return slices.DeleteFunc(bans, guilty)
		}
	}
	return slices.DeleteFunc(bans, func(b ban) bool { return b.top == last })
}

// change is a task for a primitive on a node.
type change struct{ task, primitive, node string }

func changesOf(plan *policy.Plan) map[change]bool {
	out := map[change]bool{}
	for i := range plan.Actions {
		if a := &plan.Actions[i]; a.Kind == policy.ResourceAction && a.Task != policy.TaskMonitor {
			out[change{a.Task, state.BaseName(a.Resource), a.Node}] = true
		}
	}
	return out
}
