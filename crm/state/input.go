package state

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd"
	"github.com/holdfast-ha/holdfast/crm/state/internal/reconfig"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Input is what the policy engine decides on at a time: the configuration with
// the operators' settings laid over it, and the status as the state knows it.
// dc names the leader.
func (s *State) Input(now time.Time, dc string, quorum bool) policy.Input {
	return policy.Input{Now: now, Config: s.Effective(now), Status: s.Status(dc, quorum)}
}

// InputWithoutHistories is enough for [policy.Validations], and much cheaper than [State.Input] in a large cluster.
func (s *State) InputWithoutHistories(now time.Time) policy.Input {
	return policy.Input{Now: now, Config: s.Effective(now), Status: s.status("", true, false)}
}

// Effective is the configuration in force with the operators' settings laid over it.
// It shares what it does not change.
func (s *State) Effective(now time.Time) *policy.Config {
	c := *s.InForce()
	if static.FencingUnneeded(&c) {
		static.WithoutFencing(&c)
	}
	c.Options = slices.Concat([]policy.NVSet{planToFence}, s.Settings.Cluster.over(c.Options))
	c.Nodes = s.effectiveNodes()
	c.Resources = provideUnfencing(c.Resources)
	c.Resources = stickyDevices(&c)
	if len(s.Settings.Resources)+len(s.Needs)+len(s.OldParameters)+len(s.TrialParameters) > 0 {
		c.Resources = s.overlayResources(c.Resources, s.ResourceSettings())
	}
	if names := s.failedUntried(false); len(names) > 0 {
		c.Resources = notCritical(c.Resources, names)
	}
	rules := s.manualConstraints(now)
	if len(s.Removed) > 0 { // what waits for something to stop is not there yet
		rules = slices.DeleteFunc(rules, func(r policy.Constraint) bool { return tree.FindResource(&c, r.Location.Resource) == nil })
	}
	c.Constraints = slices.Concat(withoutCircles(&c), rules, placeDevices(&c), drbd.Constraints(&c, s.Attributes))
	return &c
}

// planToFence lets the engine plan fencing also where no device is configured.
// Left to itself it would then manage nothing at all, and not say why. The
// controller holds back, with a reason, what nobody could fence, and a fencing
// without a device fails with one.
var planToFence = policy.NVSet{ID: "plan-to-fence", Score: tree.TopScore, Pairs: []policy.Pair{{Name: "have-watchdog", Value: "true"}}}

// InMaintenance says whether the whole cluster is, by its setting or by the configuration.
func (s *State) InMaintenance() bool {
	return s.Settings.Cluster.Maintenance || policy.IsTrue(Option(s.Config.Policy, "maintenance-mode"))
}

// over lays the setting of the whole cluster over its options. No score would do: the engine takes a set
// named cib-bootstrap-options first. So what the text says of maintenance is left out.
func (c ClusterSetting) over(options []policy.NVSet) []policy.NVSet {
	if !c.Maintenance {
		return options
	}
	options = static.Without(options, "maintenance-mode")
	return append(options, policy.NVSet{ID: "cluster-settings", Score: tree.TopScore, Pairs: []policy.Pair{{Name: "maintenance-mode", Value: "true"}}})
}

// effectiveNodes are the configured nodes and those that only joined.
func (s *State) effectiveNodes() []policy.Node {
	nodes := slices.Clone(s.Config.Policy.Nodes)
	for _, name := range mapkeys.Sorted(s.Nodes) {
		if !slices.ContainsFunc(nodes, func(n policy.Node) bool { return n.Name == name }) {
			nodes = append(nodes, policy.Node{ID: name, Name: name})
		}
	}
	for i := range nodes {
		if n := s.Nodes[nodes[i].Name]; n != nil && len(n.Lasting) > 0 {
			set := policy.NVSet{ID: n.Name + "-lasting"}
			for _, name := range mapkeys.Sorted(n.Lasting) {
				set.Pairs = append(set.Pairs, policy.Pair{Name: name, Value: n.Lasting[name]})
			}
			nodes[i].Attributes = tree.Overlay(set, nodes[i].Attributes)
		}
		if n := s.Nodes[nodes[i].Name]; n != nil {
			nodes[i].Utilization = measured(nodes[i].Name, n.Provides, nodes[i].Utilization)
		}
		set, ok := s.Settings.Nodes[nodes[i].Name]
		if !ok {
			continue
		}
		var pairs []policy.Pair
		if set.Standby || set.StandbyReboot {
			pairs = append(pairs, policy.Pair{Name: "standby", Value: "true"})
		}
		if set.Maintenance {
			pairs = append(pairs, policy.Pair{Name: "maintenance", Value: "true"})
		}
		nodes[i].Attributes = tree.Overlay(policy.NVSet{ID: nodes[i].Name + "-settings", Pairs: pairs}, nodes[i].Attributes)
	}
	return nodes
}

func (s *State) overlayResources(list []policy.Resource, settings map[string]ResourceSetting) []policy.Resource {
	list = slices.Clone(list)
	for i := range list {
		r := &list[i]
		if set, ok := settings[r.ID]; ok && (!reconfig.Removing(r) || r.Kind != policy.Primitive && set.leavesAlone()) {
			if reconfig.Removing(r) { // a group that stays, and all of whose members are replaced, keeps its maintenance
				set.TargetRole = ""
			}
			r.Meta = tree.Overlay(policy.NVSet{ID: r.ID + "-settings", Pairs: settingPairs(set)}, r.Meta)
		}
		r.Utilization = measured(r.ID, s.Needs[r.ID], r.Utilization)
		r.Params = s.parametersByNode(r)
		r.Children = s.overlayResources(r.Children, settings)
	}
	return list
}

func settingPairs(set ResourceSetting) []policy.Pair {
	var pairs []policy.Pair
	for _, p := range []policy.Pair{
		{Name: "target-role", Value: set.TargetRole},
		{Name: "maintenance", Value: set.Maintenance},
		{Name: "is-managed", Value: set.Managed},
	} {
		if p.Value != "" {
			pairs = append(pairs, p)
		}
	}
	return pairs
}

// manualConstraints are the operators' bans, preferences and moves. A move is a
// preference above every stickiness that ends when the resource has arrived.
func (s *State) manualConstraints(now time.Time) []policy.Constraint {
	var out []policy.Constraint
	for _, r := range s.Settings.Rules {
		if r.InForce(now) {
			out = append(out, policy.Constraint{Location: &policy.Location{ID: r.ID, Resource: r.Resource, Node: r.Node, Score: r.Score}})
		}
	}
	for _, name := range mapkeys.Sorted(s.Settings.Moves) {
		m := s.Settings.Moves[name]
		l := &policy.Location{ID: "move-" + name, Resource: name, Node: m.Node, Score: "INFINITY"}
		if r := tree.FindResource(s.Config.Policy, name); m.Holds && r != nil && r.Kind != policy.Clone {
			l.Score = stayScore
		} else if m.Holds {
			l.Score = holdScore
		}
		if m.Holds || m.Until > now.Unix() {
			out = append(out, policy.Constraint{Location: l})
		}
	}
	return out
}

// holdScore outweighs the promotion scores of agents, and yields to a preference of INFINITY.
const holdScore = "500000"

// stayScore is the least stickiness. It outweighs the count of the nodes' resources, and yields to all else.
const stayScore = "1"

// Limit gives a location that stands for the rule in a CIB the rule's end, if it has one.
func (r ManualRule) Limit(l *policy.Location) {
	if r.Expires != 0 {
		l.Node, l.Score, l.Rules = "", "", []policy.Rule{{Score: r.Score, BooleanOp: "and", Conditions: []policy.Condition{
			{Attribute: &policy.AttributeTest{Attribute: "#uname", Operation: "eq", Value: r.Node, HasValue: true}},
			{Date: &policy.DateTest{Operation: "lt", End: time.Unix(r.Expires, 0).UTC().Format("2006-01-02 15:04:05Z")}},
		}}}
	}
}

// NextExpiry is when a manual rule or a move runs out next, or zero.
func (s *State) NextExpiry(now time.Time) time.Time {
	var next int64
	earlier := func(t int64) {
		if t > now.Unix() && (next == 0 || t < next) {
			next = t
		}
	}
	for _, r := range s.Settings.Rules {
		earlier(r.Expires)
	}
	for _, m := range s.Settings.Moves {
		earlier(m.Until)
	}
	if next == 0 {
		return time.Time{}
	}
	return time.Unix(next, 0)
}

// Status converts the state to the policy engine's status.
func (s *State) Status(dc string, quorum bool) *policy.Status { return s.status(dc, quorum, true) }

func (s *State) status(dc string, quorum, histories bool) *policy.Status {
	st := &policy.Status{Quorum: quorum, DC: s.nodeID(dc), Careful: true, Tickets: s.ticketStates()}
	names := mapkeys.Sorted(s.Nodes)
	for _, n := range s.Config.Policy.Nodes {
		if s.Nodes[n.Name] == nil {
			names = append(names, n.Name)
		}
	}
	devices, inFlight := unfencers(s.Config.Policy), s.inFlight()
	for _, name := range names {
		ns := s.nodeState(name, forNode(devices, name))
		if n := s.Nodes[name]; n != nil && histories {
			ns.History = s.history(n, inFlight[name])
		}
		st.Nodes = append(st.Nodes, ns)
	}
	return st
}

func (s *State) nodeID(name string) string {
	for _, n := range s.Config.Policy.Nodes {
		if n.Name == name {
			return n.ID
		}
	}
	return name
}

// nodeState says in a CIB's words: a member is in the membership and online; a lost node
// has left the membership while it was expected there; everything else, a node that never
// joined included, is known to be down, because the state, unlike a cluster that starts
// without memory, knows all nodes that ever joined.
func (s *State) nodeState(name, devices string) policy.NodeState {
	n := s.Nodes[name]
	ns := policy.NodeState{ID: s.nodeID(name), Name: name}
	no, offline, online, member, down := "false", "offline", "online", "member", "down"
	yes := "true"
	switch {
	case n == nil || n.Phase == PhaseDown:
		ns.InCCM, ns.Online, ns.Join, ns.Expected = &no, &offline, &down, &down
	case n.Phase == PhaseLost:
		ns.InCCM, ns.Online, ns.Join, ns.Expected = &no, &offline, &down, &member
	default:
		ns.InCCM, ns.Online, ns.Join, ns.Expected = &yes, &online, &member, &member
	}
	if n != nil {
		ns.Attributes = n.transientAttributes(devices, s.shutsDown(n))
		ns.Interrupted = s.interruptedOn(name)
		ns.Without = s.Without(name)
	}
	return ns
}

// transientAttributes are the node's attributes that end with its boot, and what the engine
// wants to know of it. devices are those that must unfence it.
func (n *Node) transientAttributes(devices string, shutsDown bool) []policy.NVSet {
	set := policy.NVSet{ID: n.Name + "-until-reboot"}
	add := func(name, value string) { set.Pairs = append(set.Pairs, policy.Pair{Name: name, Value: value}) }
	for _, name := range mapkeys.Sorted(n.Attributes) {
		add(name, n.Attributes[name])
	}
	if devices != "" || n.Unfencing.Attempt > 0 {
		add(policy.AttrUnfencingKnown, "true")
		if n.hasAccess(devices) {
			add(policy.AttrUnfenced, strconv.FormatInt(n.Unfencing.Done, 10))
		} else {
			if n.hadAccess() {
				add(policy.AttrUnfencedBefore, "true")
			}
			if n.Unfencing.LastError != "" {
				add(policy.AttrUnfencingFailed, "true")
			}
		}
	}
	if shutsDown {
		add("shutdown", strconv.FormatInt(max(n.Since/1000, 1), 10))
	}
	for _, key := range mapkeys.Sorted(n.Failures) {
		f := n.Failures[key]
		count := strconv.FormatInt(f.Count, 10)
		if f.Count >= infinity {
			count = "INFINITY"
		}
		add("fail-count-"+key, count)
		add("last-failure-"+key, strconv.FormatInt(f.Last, 10))
	}
	if len(set.Pairs) == 0 {
		return nil
	}
	return []policy.NVSet{set}
}

// history is the node's operation history with what is in flight added, so that
// a decision sees a start under way as already active.
func (s *State) history(n *Node, inFlight []*Operation) []policy.ResourceHistory {
	// A large cluster has 200,000 histories, and this runs before each decision: no map is read twice.
	type entry struct {
		name string
		past *ResourceHistory // nil if there is only something in flight
	}
	records := len(inFlight)
	entries := make([]entry, 0, len(n.History)+len(inFlight))
	for name, h := range n.History {
		entries = append(entries, entry{name, h})
		records += len(h.Records)
	}
	for _, op := range inFlight {
		entries = append(entries, entry{op.Action.HistoryID, n.History[op.Action.HistoryID]})
	}
	slices.SortFunc(entries, func(a, b entry) int { return strings.Compare(a.name, b.name) })
	entries = slices.Compact(entries)

	out := make([]policy.ResourceHistory, 0, len(entries))
	ops := make([]policy.OpRecord, 0, records) // of all
	for _, e := range entries {
		name := e.name
		r, first := policy.ResourceHistory{ID: name}, len(ops)
		if h := e.past; h != nil {
			r.Class, r.Provider, r.Type, r.Reload = h.Class, h.Provider, h.Type, h.Reload
			ops = s.appendRecords(ops, name, h)
		}
		for ; len(inFlight) > 0 && inFlight[0].Action.HistoryID == name; inFlight = inFlight[1:] {
			op := inFlight[0]
			if n.History[name] == nil {
				r.Class, r.Provider, r.Type = op.Class, op.Provider, op.Type
			}
			rec := op.pendingRecord()
			rec.DigestsOf = repeatedOperation(n, op.Action)
			keepDigests(n, op, &rec)
			ops = append(ops, rec)
		}
		r.Ops = slices.Clip(ops[first:])
		out = append(out, r)
	}
	return out
}

// appendRecords appends them in the order of their ids. Most histories have only a probe.
func (s *State) appendRecords(ops []policy.OpRecord, name string, h *ResourceHistory) []policy.OpRecord {
	if len(h.Records) == 1 {
		for _, rec := range h.Records {
			return append(ops, rec)
		}
	}
	for _, id := range mapkeys.Sorted(h.Records) {
		if rec := h.Records[id]; !s.superseded(name, h, rec) {
			ops = append(ops, rec)
		}
	}
	return ops
}

// inFlight are the operations under way that change something, by node, those of one
// resource together.
func (s *State) inFlight() map[string][]*Operation {
	byNode := map[string][]*Operation{}
	for _, id := range mapkeys.Sorted(s.Pending) {
		if op := s.Pending[id]; Changes(op.Action.Task) && op.Action.Task != policy.TaskDelete {
			byNode[op.Node] = append(byNode[op.Node], op)
		}
	}
	for _, ops := range byNode {
		slices.SortStableFunc(ops, func(a, b *Operation) int { return strings.Compare(a.Action.HistoryID, b.Action.HistoryID) })
	}
	return byNode
}

func (o *Operation) pendingRecord() policy.OpRecord {
	name, task := o.Action.HistoryID, o.Action.Task
	return policy.OpRecord{
		ID: name + "_pending_0", Key: fmt.Sprintf("%s_%s_%d", name, task, o.Action.IntervalMS), Operation: task,
		IntervalMS: o.Action.IntervalMS, CallID: -1, RC: 193, Status: policy.OpPending,
		ExpectedRC: int64(o.Action.ExpectedRC), TransitionID: int64(o.Index), Decider: "holdfast", MagicOK: true,
		OnNode: o.Node, LastChange: o.At / 1000, MigrateSource: o.Action.MigrateSource, MigrateTarget: o.Action.MigrateTarget,
		// Without it the engine would take it for one with other parameters: it would clear the
		// resource's failures and want it restarted.
		Digest: o.Action.Digest,
	}
}

// AsConfigured is the engine's input without the operators' standbys, bans and moves.
func (s *State) AsConfigured(now time.Time) policy.Input { return s.asConfigured(now, true) }

// Allowed is [State.AsConfigured] without the histories, which are most of a large state. It is enough for
// asking where resources may run.
func (s *State) Allowed(now time.Time) policy.Input { return s.asConfigured(now, false) }

func (s *State) asConfigured(now time.Time, histories bool) policy.Input {
	plain := *s
	plain.Settings.Nodes, plain.Settings.Rules = nil, nil
	return policy.Input{Now: now, Config: plain.Effective(now), Status: plain.status("", true, histories)}
}
