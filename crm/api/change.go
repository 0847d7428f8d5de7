package api

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Change is the answer to an accepted change.
type Change struct {
	Changed bool   `json:"changed"`           // false: all was as asked, and nothing was written; of a dry run: whether it would be
	Index   uint64 `json:"index"`             // of the change in the log; wait from here
	Version int64  `json:"version"`           // of the configuration in force
	Text    string `json:"text"`              // what was done, a sentence
	Object  string `json:"object,omitempty"`  // the resource or node that it is about
	Plan    *Plan  `json:"plan,omitempty"`    // set instead of all others for a dry run
	DryRun  bool   `json:"dry-run,omitempty"` //

	Held   []string `json:"held,omitempty"`   // why it has no effect now, and what ends that
	Partly bool     `json:"partly,omitempty"` // Held concerns only a part of its object: the rest is acted on
	Notes  []string `json:"notes,omitempty"`  // what is left to do for a person, or is not known
	Resets []string `json:"resets,omitempty"` // the connections of virtual servers that a standby, ban, move or restart ends

	// StillStopped are the settings that a start leaves in force on its members, and on what it is a member of.
	StillStopped []ManualRule `json:"still-stopped,omitempty"`
}

// Plan is what would happen.
type Plan struct {
	Index       uint64             `json:"index"`             // of the state that it was made on
	Base        int64              `json:"base"`              // the version of the configuration that it starts from
	Changes     []config.Change    `json:"changes,omitempty"` // of the configuration
	Actions     []policy.Action    `json:"actions"`           // in order; without parameters, which may be secret
	Moves       []Movement         `json:"moves"`             // what will run elsewhere, or not at all, or anew
	Blocked     []policy.Blocked   `json:"blocked,omitempty"` // what should happen then and can not
	Diagnostics config.Diagnostics `json:"diagnostics,omitempty"`
	Older       int                `json:"older-warnings,omitempty"` // so many of them, the last ones, are about nothing that changes
	Ends        []ManualRule       `json:"ends,omitempty"`           // what operators asked of resources that are removed
	Exposed     []string           `json:"exposed,omitempty"`        // nodes that can be fenced now, and could not be any more
	Nodes       []policy.NodeView  `json:"nodes"`
	Placement   []policy.Placement `json:"placement"` // once everything is done

	// AfterPromotion are stopped in Placement, and start once a clone that the plan starts is promoted.
	AfterPromotion []string `json:"after-promotion,omitempty"`
	// Renamed are the new names, by the old ones, of resources that stop and then start under another name.
	Renamed map[string]string `json:"renamed,omitempty"`
	// Doubts name the promotions of degraded instances, and the starts on nodes that lack something, which may fail.
	Doubts []string `json:"doubts,omitempty"`
	// Imagined is what imagined events lead to before any action: which nodes are lost, and whether quorum is.
	Imagined []string `json:"imagined,omitempty"`
	// Down name what serves now, and runs or is promoted nowhere after an action or imagined events.
	Down []string `json:"down,omitempty"`
	// Unserved name the virtual servers that go on running and lose their last server.
	Unserved []string `json:"unserved,omitempty"`
	// Undrained name the drained servers that get connections again under another name, and those whose
	// new weight is overridden by one that was set by hand.
	Undrained []string `json:"undrained,omitempty"`
	// Resets say which connections through virtual servers are ended, and where an address loses its tracked service.
	Resets []string `json:"resets,omitempty"`
	// Deferred say what of a change waits for the end of a maintenance.
	Deferred []string `json:"deferred,omitempty"`
	// Later is what moves afterwards, once the clones that start have set their node attributes.
	Later *Later `json:"later,omitempty"`

	adopted []string // virtual servers whose connections a new director takes over
}

// Movement is the change of one resource's place or role.
type Movement struct {
	Resource string             `json:"resource"`
	From     []policy.Placement `json:"from,omitempty"` // where it would be without the change
	To       []policy.Placement `json:"to,omitempty"`   // where it will be
}

// Stops says whether the resource ends up running nowhere.
func (m Movement) Stops() bool { return len(m.From) > 0 && len(m.To) == 0 }

// String is "web: n1 -> n2", "db: stops", "ip: starts on n1".
func (m Movement) String() string {
	from, to := places(m.From), places(m.To)
	switch {
	case from == "":
		return m.Resource + ": starts on " + to
	case to == "":
		return m.Resource + ": stops (" + from + ")"
	}
	return m.Resource + ": " + from + " -> " + to
}

func places(list []policy.Placement) string {
	var out []string
	for _, p := range list {
		text := p.Node
		if p.Role == policy.RolePromoted || p.Role == policy.RoleUnpromoted {
			text += " " + string(p.Role)
		}
		out = append(out, text)
	}
	return strings.Join(out, ", ")
}

// ExposedText says what follows for the nodes in Exposed, or is "". A device that was stopped by hand
// is still tried, so it is not certain that they could not be fenced.
func (p *Plan) ExposedText() string {
	if len(p.Exposed) == 0 || p.Diagnostics.FencingOff() {
		return ""
	}
	return "no fence device protects " + strings.Join(p.Exposed, ", ") + ": nothing starts there any more, not even after a crash, " +
		"and what runs there may stay down after the loss of its node"
}

// Text is the plan for people: the actions with reasons.
func (p *Plan) Text() string {
	var b strings.Builder
	if err := render.Actions(&b, &policy.Plan{Actions: p.Actions, Blocked: p.Blocked}); err != nil {
		return err.Error() // writing to memory does not fail
	}
	return b.String()
}

// change brings an operator's command to the log, or only shows what it would
// do when the request asks for a dry run.
func (s *Server) change(r *http.Request, cmd state.Command, object, text string) (any, error) {
	if cmd.By == "" {
		cmd.By = author(r.Context())
	}
	if !dryRun(r) {
		if same, err := s.ifUnchanged(r.Context(), cmd, object, text); err != nil || same != nil {
			return same, err
		}
	}
	if dryRun(r) {
		notes, err := s.lookForPreview(r, cmd)
		if err != nil && asError(err).Kind == Unsafe {
			return nil, err
		} else if err != nil {
			notes = []string{"the nodes can not be asked what runs there: " + err.Error()}
		}
		plan, err := s.preview(cmd)
		if err != nil {
			return nil, err
		}
		s.countResets(r.Context(), plan)
		st := s.backend.State()
		same := changesNothing(st, cmd, time.Now())
		if same {
			text = unchangedText(st, cmd, text)
		}
		return &Change{DryRun: true, Changed: !same, Plan: plan, Object: object, Text: text, Notes: notes}, nil
	}
	notes, err := s.lookFirst(r, cmd)
	if err != nil {
		return nil, err
	}
	c, err := s.propose(r.Context(), cmd, object, text)
	if err != nil {
		return nil, err
	}
	c.Notes = notes
	return c, nil
}

func dryRun(r *http.Request) bool { return r.URL.Query().Get("dry-run") != "" }

// proposeIfNew is propose, unless the command would change nothing.
func (s *Server) proposeIfNew(ctx context.Context, cmd state.Command, object, text string) (*Change, error) {
	if same, err := s.ifUnchanged(ctx, cmd, object, text); err != nil || same != nil {
		return same, err
	}
	return s.propose(ctx, cmd, object, text)
}

func (s *Server) propose(ctx context.Context, cmd state.Command, object, text string) (*Change, error) {
	select {
	case s.changing <- struct{}{}:
		defer func() { <-s.changing }()
	default:
		return nil, errorf(Unavailable, "%d changes are on their way through this node already: try again in a moment", maxChanges)
	}
	wait, cancel := context.WithTimeout(ctx, changeLimit)
	defer cancel()
	before := s.present(cmd, time.Now())
	markOnce(ctx, &cmd, object, text)
	tookEffect := markTurn(ctx, &cmd)
	out, err := s.backend.Propose(wait, cmd)
	if err != nil {
		return nil, err
	}
	if out.Refused != nil {
		return nil, refusal(out.Refused)
	}
	tookEffect()
	s.before.put(out.Index, before)
	s.log.Info("changed", "author", cmd.By, "what", text)
	return &Change{Changed: true, Index: out.Index, Version: out.Version, Text: text, Object: object}, nil
}

// preview is the plan after a command, by the very functions that will apply it
// and act on it.
func (s *Server) preview(cmd state.Command) (*Plan, error) {
	now := time.Now()
	from := s.backend.State()
	to, err := imagine(from, cmd, now)
	if err != nil {
		return nil, err
	}
	plan, err := s.compare(from, to, now, s.backend.Cluster().Quorum)
	if present, undecided := s.backend.Decision(now); err == nil && undecided == nil {
		plan.Down = plan.downAfter(from, present.Plan.Current)
	}
	return plan, err
}

// imagine applies a command to a copy of the state.
func imagine(from *state.State, cmd state.Command, now time.Time) (*state.State, error) {
	cmd.At = now.UnixMilli()
	data, err := cmd.Encode()
	if err != nil {
		return nil, err
	}
	to, out := state.Apply(from, state.Entry{Index: from.Index + 1, Term: from.Term, Data: data})
	if out.Refused != nil {
		return nil, refusal(out.Refused)
	}
	return to, nil
}

// compare decides on both states and says what differs.
func (s *Server) compare(from, to *state.State, now time.Time, quorum bool) (*Plan, error) {
	p, err := s.plan(from, to, now, quorum)
	if err == nil {
		s.foreseeReports(p, from, to, now, quorum)
	}
	return p, err
}

// plan is compare without the node attributes that starting clones have yet to set.
func (s *Server) plan(from, to *state.State, now time.Time, quorum bool) (*Plan, error) {
	c := s.backend.Cluster()
	before, err := control.DecideNeeding(from, now, c.Leader, c.Quorum, c.NeededNodes()...)
	if err != nil {
		return nil, errorf(Internal, "no decision on the present state: %v", err)
	}
	steps, err := control.Foresee(to, now, c.Leader, quorum, c.NeededNodes()...)
	if err == nil {
		if next := withoutEndedReports(to, before.Plan.Placement, steps[len(steps)-1].Plan.Placement, now); next != to {
			steps, err = control.Foresee(next, now, c.Leader, quorum, c.NeededNodes()...)
		}
	}
	if err != nil {
		return nil, errorf(Invalid, "no decision on the changed state: %v", err)
	}
	after := steps[len(steps)-1]
	p := &Plan{
		Index: from.Index, Base: from.Config.Version, Nodes: after.Plan.Nodes, Placement: after.Plan.Placement,
		Actions: newActions(before, steps, to.Removed),
	}
	notFromFiles(to, p.Actions)
	p.Moves = movements(before.Plan.Placement, after.Plan.Placement)
	p.Doubts = slices.Concat(promotionDoubts(from, p.Moves), promotionsAfterRestart(p.Actions), startDoubts(from, p.Moves),
		retriedStarts(to, after.Plan, p.Moves), stalledWrites(to, p.Moves), failedTests(to, p.Moves), unmanagedFollowers(to.Config.Policy, p.Placement, p.Moves))
	for _, u := range undercuts(steps[0], p.Actions) {
		p.Doubts = append(p.Doubts, u.String())
	}
	effects := lb.Compare(outlook(from, before.Plan.Placement, c, now), outlook(to, p.Placement, c, now), p.Actions)
	p.Unserved, p.Undrained, p.Resets, p.Deferred = effects.Unserved, effects.Undrained, effects.Resets, effects.Deferred
	tested, notes := stopsTested(from, p.Placement, p.Actions, now)
	p.Resets = slices.Concat(p.Resets, tested, notes)
	p.Blocked, p.adopted = blocked(after), effects.Adopted
	p.awaitFencing(behindFailedFencing(to, after))
	p.AfterPromotion, p.Renamed = s.afterPromotion(p, to, now, quorum), p.renames(from.Config.Policy, to.Config.Policy)
	nodes := mapkeys.Sorted(to.Nodes)
	already := before.ExposedAfter(nodes)
	exposed := slices.Compact(slices.Sorted(slices.Values(append(after.ExposedAfter(nodes), leftUnarmed(from, to, now)...))))
	p.Exposed = slices.DeleteFunc(exposed, func(n string) bool { return slices.Contains(already, n) })
	return p, nil
}

// notFromFiles takes the place in a file from reasons that an operator's setting causes. The engine
// sees only the meta-attribute, and names the resource's block for it.
func notFromFiles(st *state.State, actions []policy.Action) {
	set := map[string]bool{}
	state.EachResource(st.Config.Policy, func(r *policy.Resource) {
		if st.Settings.Resources[r.ID].TargetRole != "" {
			maps.Copy(set, state.Descendants(r))
		}
	})
	for _, a := range actions {
		for i, why := range a.Reasons {
			if why.Rule == "target-role" && set[why.Object] {
				a.Reasons[i].Pos = policy.Pos{}
			}
		}
	}
}

// newActions are those that nobody was about to do before, of decisions that follow each
// other: the next one comes when what was removed has stopped.
func newActions(before *control.Decision, steps []*control.Decision, removed []state.Remains) []policy.Action {
	out := []policy.Action{}
	known, heldBefore := map[string]bool{}, heldIn(before)
	for _, a := range before.Plan.Actions {
		known[a.ID] = !heldBefore(a)
	}
	var last []string // stops of what was removed
	for _, d := range steps {
		held := heldIn(d)
		var stops []string
		for _, a := range realActions(d.Plan) {
			if known[a.ID] || held(a) {
				continue
			}
			known[a.ID] = true
			if a.Task == policy.TaskStop && slices.ContainsFunc(removed, func(r state.Remains) bool { return slices.Contains(r.Gone, state.BaseName(a.Resource)) }) {
				stops = append(stops, a.ID)
			}
			a.After = append(slices.Clip(a.After), last...)
			out = append(out, a)
		}
		last = append(last, stops...)
	}
	return out
}

// heldIn tells which actions of a decision are held back.
func heldIn(d *control.Decision) func(policy.Action) bool {
	held := map[[3]string]bool{}
	for _, b := range d.Gated {
		held[[3]string{b.Task, b.Resource, b.Node}] = true
	}
	return func(a policy.Action) bool { return held[[3]string{a.Task, a.Resource, a.Node}] }
}

// blocked is everything that should happen and can not. A fence device that is banned from the last
// node in service is no fault: on two nodes every standby would be one.
func blocked(d *control.Decision) []policy.Blocked {
	return slices.DeleteFunc(slices.Concat(d.Plan.Blocked, d.Gated), func(b policy.Blocked) bool { return d.StandsBy(b.Resource) })
}

// realActions are the actions that somebody carries out, without what only an
// executor needs. Their After names real actions only.
func realActions(p *policy.Plan) []policy.Action {
	through := map[string][]string{} // pseudo action -> the real ones that it stands for
	var out []policy.Action
	for _, a := range p.Actions { // predecessors come first
		var after []string
		for _, id := range a.After {
			if real, pseudo := through[id]; pseudo {
				after = append(after, real...)
			} else {
				after = append(after, id)
			}
		}
		slices.Sort(after)
		after = slices.Compact(after)
		if a.Kind == policy.PseudoAction {
			through[a.ID] = after
			continue
		}
		a.After, a.Params, a.Meta = after, nil, nil
		out = append(out, a)
	}
	return out
}

func movements(before, after []policy.Placement) []Movement {
	from, to := byResource(before), byResource(after)
	names := map[string]bool{}
	for name := range from {
		names[name] = true
	}
	for name := range to {
		names[name] = true
	}
	out := []Movement{}
	for _, name := range mapkeys.Sorted(names) {
		if !slices.EqualFunc(from[name], to[name], func(a, b policy.Placement) bool { return a.Node == b.Node && a.Role == b.Role }) {
			out = append(out, Movement{Resource: name, From: from[name], To: to[name]})
		}
	}
	return out
}

// byResource is where each resource is active. The instances of a clone count
// under its primitive's name.
func byResource(list []policy.Placement) map[string][]policy.Placement {
	out := map[string][]policy.Placement{}
	for _, p := range list {
		if active(p) {
			name := state.BaseName(p.Resource)
			out[name] = append(out[name], policy.Placement{Resource: p.Resource, Node: p.Node, Role: p.Role})
		}
	}
	for _, l := range out {
		slices.SortFunc(l, func(a, b policy.Placement) int { return strings.Compare(a.Node+" "+a.Resource, b.Node+" "+b.Resource) })
	}
	return out
}

func active(p policy.Placement) bool {
	return p.Node != "" && p.Role != policy.RoleStopped && p.Role != ""
}

// running says whether an instance is active, and not only being started.
func running(p policy.Placement) bool { return active(p) && p.Pending != policy.TaskStart }
