package ops

import (
	"cmp"
	"context"
	"slices"
	"sort"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/internal/service/track/trackrules"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// moveLimit is how long a move may take before it is given up: longer than any
// sane stop and start.
const moveLimit = time.Hour

// move brings a resource to another node, once. Of a promotable clone the promoted role moves.
func (r *Request) move(name string, req apitypes.ResourceRequest) (*apitypes.Change, error) {
	st, w := r.Backend.State(), r.World()
	clone := lookup.CloneOf(st.Config.Policy, name)
	name = cmp.Or(clone, name) // the instances of a clone have no places of their own
	d, err := r.Backend.Decision(w.Now)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Internal, "the policy engine failed: %v", err)
	}
	from, promotable := lookup.Homes(st, d.Plan.Current, name), lookup.Promotable(st.Config.Policy, name)
	if req.Node == "" {
		leaves := from
		if len(from) == 0 && promotable { // a failed primary is about to be promoted again
			leaves = lookup.Homes(st, d.Plan.Placement, name)
		}
		if req.Node, err = w.Elsewhere(st, name, leaves); err != nil {
			return nil, err
		}
	}
	switch {
	case promotable && slices.Contains(from, req.Node):
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s is promoted on %s already", name, req.Node)
	case clone != "" && slices.Contains(from, req.Node):
		return nil, apitypes.Errorf(apitypes.NotApplicable, "an instance of %s runs on %s already: use 'crm resource ban %[1]s NODE' to remove an instance from another node", name, req.Node)
	case slices.Equal(from, []string{req.Node}):
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s is on %s already", name, req.Node)
	}
	m := &state.Move{Resource: name, Node: req.Node, Until: w.Now.Add(w.Cluster.ClockOffset + moveLimit).Unix()}
	ch := OfResource(guard.Move, name, req, name+" moves to "+req.Node, state.Command{StartMove: m})
	mayReplace := (&state.Command{StartMove: &state.Move{Replaces: true}}).TooNew(w.Cluster.Format) == nil
	for _, pin := range st.Settings.Rules { // a move replaces earlier moves with a lifetime
		if mayReplace && pin.Pins(name) && pin.Node != m.Node && pin.Expires > w.Now.Unix() {
			m.Replaces, ch.Text = true, ch.Text+", and its earlier move to "+pin.Node+" is cancelled"
		}
	}
	if len(from) > 0 { // without a primary nobody becomes synchronous
		r.withSuccessor(&ch, name, req.Node)
	}
	return r.Submit(ch)
}

// defaultPreference is the score of 'prefer'.
const defaultPreference = 100

// rule adds an operator's ban or preference.
func (r *Request) rule(name, verb string, req apitypes.ResourceRequest) (*apitypes.Change, error) {
	if req.Node == "" {
		where := r.activeOn(name)
		if len(where) != 1 || verb != "ban" {
			return nil, apitypes.Errorf(apitypes.BadRequest, "specify a node: 'crm resource %s %s NODE'", verb, name)
		}
		req.Node = where[0]
	}
	if req.For < 0 {
		return nil, apitypes.Errorf(apitypes.BadRequest, "a rule cannot expire in the past")
	}
	if req.Score != "" && !static.IsScore(req.Score) {
		return nil, apitypes.Errorf(apitypes.BadRequest, "%q is not a score: specify an integer, INFINITY or -INFINITY", req.Score)
	}
	st := r.Backend.State()
	m := &state.ManualRule{ID: verb + "-" + name + "-" + req.Node, Resource: name, Node: req.Node, Score: "-INFINITY"}
	ch := OfResource(guard.Ban, name, req, name+" may not run on "+req.Node, state.Command{AddRule: m})
	if verb == "prefer" {
		ch.Verb, ch.Text, m.Score = guard.Prefer, name+" prefers "+req.Node, cmp.Or(req.Score, strconv.Itoa(defaultPreference))
		if req.Score == "" && !req.Force && fitPreference(r.World(), st, m) {
			ch.Text += " with the score " + m.Score + ", which still lets the resource move if a health test fails"
		}
	}
	if req.For > 0 {
		m.Expires = time.Now().Add(r.Backend.Cluster().ClockOffset).Unix() + req.For
		ch.Text += " until " + time.Unix(m.Expires, 0).Format("2006-01-02 15:04:05")
		if m.Pins(name) { // a move with a lifetime
			r.withSuccessor(&ch, lookup.CloneOf(st.Config.Policy, name), req.Node)
		}
	}
	return r.Submit(ch)
}

// fitPreference lowers the score of a preference that would outweigh a test, to the lowest that has the same
// effect now. It reports whether there is such a score.
func fitPreference(w preview.World, st *state.State, m *state.ManualRule) bool {
	with := func(score int) *state.State {
		rule := *m
		rule.Score = strconv.Itoa(score)
		return w.With(st, state.Command{AddRule: &rule})
	}
	outweighs := func(score int) bool {
		_, found := trackrules.Outweighed(w, st, with(score), m.Resource)
		return found
	}
	if !outweighs(defaultPreference) {
		return false
	}
	least := 1 + sort.Search(defaultPreference, func(i int) bool { return w.Home(with(i+1), m.Resource) == m.Node })
	if least >= defaultPreference || outweighs(least) {
		return false
	}
	m.Score = strconv.Itoa(least)
	return true
}

// clear removes the bans, preferences and moves of a resource, or of those the ones that
// are about a node.
func (r *Request) clear(name string, req apitypes.ResourceRequest) (*apitypes.Change, error) {
	node := req.Node
	if !r.DryRun {
		if err := r.CatchUp(r.Ctx); err != nil {
			return nil, err
		}
	}
	set := r.Backend.State().Settings
	var cmds []state.Command
	for _, rule := range set.Rules {
		if rule.Resource == name && rule.Node == node {
			cmds = append(cmds, state.Command{ClearRules: &state.ClearRules{Resource: name, ID: rule.ID}})
		}
	}
	if m, moving := set.Moves[name]; moving && m.Node == node {
		cmds = append(cmds, state.Command{EndMove: &state.EndMove{Resource: name, At: m.At}})
	}
	text := "the manual rules of " + name + " are removed"
	if node == "" {
		_, moving := set.Moves[name]
		if moving || slices.ContainsFunc(set.Rules, func(r state.ManualRule) bool { return r.Resource == name }) {
			cmds = []state.Command{{ClearRules: &state.ClearRules{Resource: name}}}
		}
	} else {
		text = "the manual rules of " + name + " for " + node + " are removed"
	}
	clone := lookup.CloneOf(r.Backend.State().Config.Policy, name) // the move of a part is that of its clone
	if m, moving := set.Moves[clone]; moving && clone != name && (node == "" || m.Node == node) {
		cmds = append(cmds, state.Command{EndMove: &state.EndMove{Resource: clone, At: m.At}})
	}
	if len(cmds) == 0 {
		return &apitypes.Change{Text: "there is no ban, preference or move of " + name + aboutNode(node) + " to remove", Object: name, Notes: relatedRules(r.Backend.State(), name, node)}, nil
	}
	return r.Submit(OfResource(guard.Clear, name, req, text, cmds...))
}

// relatedRules names the manual rules of other resources that place this one too, as those of a group's members do.
func relatedRules(st *state.State, name, node string) (notes []string) {
	related := decide.Related(st, name)
	for _, rule := range st.Settings.Rules {
		if note := rule.Resource + " has a manual rule: crm resource clear " + rule.Resource; related[rule.Resource] && (node == "" || rule.Node == node) && !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	return notes
}

func aboutNode(node string) string {
	if node == "" {
		return ""
	}
	return " about " + node
}

// withSuccessor is for a change that takes the primary of a database to a replica which has to become synchronous
// first. The change is judged as if it were, and proposed when the agent's record says so.
func (r *Request) withSuccessor(ch *Change, clone, node string) {
	next, needed := db.SuccessorOf(r.Backend.State(), clone, node)
	if !needed {
		return
	}
	ch.Suppose = next.Supposed
	ch.Carry = func(propose func() (*apitypes.Change, error)) (*apitypes.Change, error) {
		if err := r.makeSynchronous(r.Ctx, next); err != nil {
			return nil, err
		}
		return propose()
	}
}

// Only the synchronous replica of a PostgreSQL primary may take over. For a move to another one, the node attribute
// NAME-wanted asks the primary's agent to make that one synchronous. The move is weighed as if it were already,
// and begins when the agent's record says so.

// successorLimit is how long a move waits for a replica to become synchronous.
const successorLimit = 8 * time.Second

// makeSynchronous returns when the replica may be promoted. It stays synchronous without the attribute.
func (s *Service) makeSynchronous(ctx context.Context, n db.Successor) error {
	want := func(ctx context.Context, value string) error {
		ctx, cancel := context.WithTimeout(ctx, ChangeLimit)
		defer cancel()
		set := &state.SetAttribute{Node: n.Node, Name: db.WantedAttribute(n.Database.ID), Value: value, Delete: value == ""}
		_, err := s.Backend.Propose(ctx, state.Command{SetAttribute: set, By: s.Backend.Self()})
		return err
	}
	if err := want(ctx, "yes"); err != nil {
		return err
	}
	defer func() { _ = want(context.WithoutCancel(ctx), "") }() // the agent removes one that stays when it stops
	wait, cancel := context.WithTimeout(ctx, successorLimit)
	defer cancel()
	for {
		changed := s.Backend.Changed()
		if n.Ready(s.Backend.State()) {
			return nil
		}
		select {
		case <-changed:
		case <-wait.Done():
			return apitypes.Errorf(apitypes.NotApplicable, "%s cannot be promoted on %s: its replica has not become synchronous within %s; see 'crm status', and pg_stat_replication on the primary",
				n.Database.ID, n.Node, successorLimit)
		}
	}
}
