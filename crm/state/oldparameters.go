package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// OldParameters are the previous parameters of a primitive, for the nodes that a rollout has not reached.
type OldParameters struct {
	Resource string         `json:"resource"`
	Params   []policy.NVSet `json:"params,omitempty"`
	Nodes    []string       `json:"nodes"`
	Changed  uint64         `json:"changed"`            // index of the latest change of the parameters
	Rejected string         `json:"rejected,omitempty"` // why the rollout failed
}

// rollingClones returns the clones that have the meta-attribute rolling-update, as a log of some format reads it.
func rollingClones(c *policy.Config, format uint64) (names []string) {
	if c == nil {
		return nil
	}
	view := static.Read(c)
	for i := range c.Resources {
		r := &c.Resources[i]
		if r.Kind != policy.Clone {
			continue
		}
		value := view.OwnMeta(r, "rolling-update").Text
		if format < viewFormat {
			value = tree.ValueBefore11(r.Meta, "rolling-update", static.Score)
		}
		if policy.IsTrue(value) {
			names = append(names, r.ID)
		}
	}
	return names
}

func sameParameters(a, b []policy.NVSet) bool {
	return slices.EqualFunc(a, b, func(a, b policy.NVSet) bool {
		return a.IDRef == b.IDRef && slices.EqualFunc(a.Pairs, b.Pairs, func(a, b policy.Pair) bool { return a.Name == b.Name && a.Value == b.Value })
	})
}

// keepOldParameters lets each node keep the parameters of the rolling primitives until its turn. It returns the
// other primitives whose parameters have changed.
func (t *transition) keepOldParameters(before *policy.Config, rolling []string) map[string]bool {
	if len(rolling)+len(t.s.OldParameters)+len(t.s.TrialParameters)+len(t.s.Deliveries.Files) == 0 {
		return nil
	}
	previous, entries, redefined := map[string]*policy.Resource{}, t.s.OldParameters, map[string]bool{}
	EachResource(before, func(r *policy.Resource) { previous[r.ID] = r })
	t.s.OldParameters = nil
	EachResource(t.s.Config.Policy, func(r *policy.Resource) {
		own := lists.Filter(entries, func(p OldParameters) bool { return p.Resource == r.ID })
		switch old := previous[r.ID]; {
		case old == nil || r.Kind != policy.Primitive:
		case static.AgentName(*old) != static.AgentName(*r):
			redefined[r.ID] = true
		case sameParameters(old.Params, r.Params):
			t.s.OldParameters = append(t.s.OldParameters, own...)
		case !slices.Contains(rolling, r.ID) && len(own) == 0 || !t.mayRunAnywhere([]string{r.ID}):
			redefined[r.ID] = true
		default:
			updated := lists.Filter(mapkeys.Sorted(t.s.Nodes), func(node string) bool {
				return !slices.ContainsFunc(own, func(p OldParameters) bool { return slices.Contains(p.Nodes, node) })
			})
			for _, p := range append(own, OldParameters{Resource: r.ID, Params: old.Params, Nodes: updated}) {
				if p.Changed, p.Rejected = t.s.Index, ""; len(p.Nodes) > 0 && !sameParameters(p.Params, r.Params) {
					t.s.OldParameters = append(t.s.OldParameters, p)
				}
			}
			t.retryFiles(func(set FileSet) bool { return slices.Contains(set.Primitives, r.ID) })
		}
	})
	t.s.TrialParameters = lists.Filter(t.s.TrialParameters, func(p OldParameters) bool { return !redefined[p.Resource] })
	return redefined
}

// inheritOldParameters lets a node that joins during a rollout begin with the oldest parameters, which are known to work.
func (t *transition) inheritOldParameters(node string) {
	has := map[string]bool{}
	for _, p := range t.s.OldParameters {
		has[p.Resource] = has[p.Resource] || slices.Contains(p.Nodes, node)
	}
	t.editParameters(func(p *OldParameters) {
		if !has[p.Resource] {
			has[p.Resource], p.Nodes = true, append(slices.Clip(p.Nodes), node)
		}
	})
}

// ParametersToTry returns the configured parameters of some primitives as the [State.TrialParameters] of a node.
func (s *State) ParametersToTry(node string, primitives []string) (trials []OldParameters) {
	for _, name := range primitives {
		if r := FindResource(s.Config.Policy, name); r != nil {
			trials = append(trials, OldParameters{Resource: name, Params: r.Params, Nodes: []string{node}, Changed: s.Index})
		}
	}
	return trials
}

// acceptParameters lets a node keep the parameters that it has tested. If they were replaced meanwhile, the node needs
// another turn. Nodes that are down need none once all others have the configured parameters.
func (t *transition) acceptParameters(node string) {
	for _, trial := range t.s.TrialParameters {
		r := FindResource(t.s.Config.Policy, trial.Resource)
		replaced := r != nil && !sameParameters(r.Params, trial.Params)
		t.editParameters(func(p *OldParameters) {
			if p.Resource != trial.Resource {
				return
			}
			p.Nodes = lists.Filter(p.Nodes, func(other string) bool { return other != node })
			if !replaced && !slices.ContainsFunc(p.Nodes, t.mayHaveResources) {
				p.Nodes = nil
			}
		})
		if replaced {
			t.s.OldParameters = append(t.s.OldParameters, trial)
		}
	}
}

func (t *transition) mayHaveResources(node string) bool {
	n := t.s.Nodes[node]
	return n != nil && (n.Phase != PhaseDown || len(n.Kept) > 0)
}

// editParameters changes all entries, and drops those that have no node left.
func (t *transition) editParameters(edit func(*OldParameters)) {
	var kept []OldParameters
	for _, p := range t.s.OldParameters {
		if edit(&p); slices.ContainsFunc(p.Nodes, t.knownNode) {
			kept = append(kept, p)
		}
	}
	t.s.OldParameters = kept
}

func (t *transition) retryParameters(match func(primitive string) bool) {
	t.editParameters(func(p *OldParameters) {
		if match(p.Resource) {
			p.Rejected = ""
		}
	})
}

// parametersByNode returns parameter sets whose rules give each node the version that it must use now.
func (s *State) parametersByNode(r *policy.Resource) (sets []policy.NVSet) {
	var behind []string
	entries := s.OldParameters
	if turn := s.ServiceRoll.Active(); turn == nil || turn.Step != roll.Running { // the files of the turn are installed first
		entries = slices.Concat(s.TrialParameters, entries)
	}
	for _, p := range entries {
		nodes := lists.Filter(p.Nodes, func(node string) bool { return p.Resource == r.ID && !slices.Contains(behind, node) })
		if len(nodes) > 0 {
			sets, behind = append(sets, limitToNodes(p.Params, "or", "eq", nodes)...), append(behind, nodes...)
		}
	}
	if len(behind) == 0 {
		return r.Params
	}
	return append(limitToNodes(r.Params, "and", "ne", behind), sets...)
}

// limitToNodes adds a test of the node name to the rule of each set. The policy engine treats a rule or test without
// an ID as false.
func limitToNodes(sets []policy.NVSet, combine, compare string, nodes []string) []policy.NVSet {
	byName := &policy.Rule{ID: "rollout-nodes", BooleanOp: combine, Conditions: lists.Map(nodes, func(node string) policy.Condition {
		return policy.Condition{Attribute: &policy.AttributeTest{ID: "rollout-node-" + node, Attribute: "#uname", Operation: compare, Value: node, HasValue: true}}
	})}
	return lists.Map(sets, func(set policy.NVSet) policy.NVSet {
		rule := policy.Rule{ID: "rollout", BooleanOp: "and", Conditions: []policy.Condition{{Rule: byName}}}
		if len(set.Rules) > 0 {
			rule.Conditions = append(rule.Conditions, policy.Condition{Rule: &set.Rules[0]})
		}
		set.Rules = []policy.Rule{rule}
		return set
	})
}
