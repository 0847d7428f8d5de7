package follow

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/policy"
)

// rescanLimit is the time in which a node scans its disks again and publishes the result.
const rescanLimit = fault.ScanInterval + 2*time.Second

// Run tells what happens until the follower is satisfied or ctx ends. A program such as fsck may have released
// a disk since the last scan, so a change counts as blocked only after the next scan.
func (f *Follower) Run(ctx context.Context, b backend.Backend, ended <-chan struct{}, tell func(apitypes.Event) error) {
	settle := time.NewTicker(time.Second)
	defer settle.Stop()
	pace := pace{cost: perResource * time.Duration(len(b.State().Config.Policy.Resources))}
	for rescanned := time.Now().Add(rescanLimit); ; {
		pace.look()
		changed := b.Changed()
		now := time.Now()
		st := b.State()
		decide := func() *decide.Decision {
			if !pace.await(ctx, changed) {
				return nil
			}
			began := time.Now()
			d, err := b.Decision(now)
			if err != nil {
				return nil
			}
			if len(d.Plan.Placement) >= int(costly/perResource) { // a small cluster is never kept waiting
				pace.cost = max(pace.cost, time.Since(began))
			}
			return d
		}
		events := f.Look(st, decide, b.Cluster().Quorum, now)
		took := time.Since(now)
		var blocked *apitypes.Final
		for _, e := range events {
			if e.Final != nil && e.Final.Result == apitypes.HeldBack && now.Before(rescanned) && anyDiskBusy(st) {
				blocked = e.Final
			} else if tell(e) != nil || e.Final != nil {
				return
			}
		}
		_ = sleep.For(ctx, min(10*took, time.Second)) // with thousands of resources, nobody needs to know each change at once
		select {
		case <-changed:
		case <-settle.C:
		case <-ended:
			return
		case <-ctx.Done():
			_ = tell(apitypes.Event{At: time.Now().UTC(), Final: cmp.Or(blocked, f.final(apitypes.StillWorking, st, nil))}) // the client may be gone
			return
		}
	}
}

// Follower compares states and knows when a change has settled.
type Follower struct {
	index  uint64
	object string
	parts  map[string]bool // of the object, and what the change brings
	before *Baseline
	scope  map[string]bool // resources that the change is about; nil: all

	seen    map[string]bool // operations and records that were told
	looked  *state.State    // what was looked at last, or nil
	fences  map[string]bool
	failed  []apitypes.Ended
	widened int        // how many of failed the scope accounts for
	move    state.Move // of the object, if one was seen

	releasing []string // what has yet to stop under the ticket that the change gives up
}

// isAbout says whether a node is the object of the change, or one of several.
func (f *Follower) isAbout(node string) bool {
	return node != "" && slices.Contains(strings.Split(f.object, ","), node)
}

// New makes a Follower for the change at an index. object is what that was about.
func New(index uint64, object string, before *Baseline) *Follower {
	f := &Follower{index: index, object: object, before: before, move: before.move, seen: map[string]bool{}, fences: map[string]bool{}}
	if before.Scope != nil {
		f.scope = before.Scope()
	}
	return f
}

// concerns says whether the change is about a resource.
func (f *Follower) concerns(resource string) bool {
	name := state.BaseName(resource)
	return f.scope == nil || f.scope[name] || f.parts[name]
}

// Look tells what is new, and the verdict when there is one. decide gives the decision that
// the controller makes on the same state, or nil.
func (f *Follower) Look(s *state.State, decide func() *decide.Decision, quorum bool, now time.Time) []apitypes.Event {
	if s.Index < f.index {
		return nil // this node has not applied the change yet
	}
	if f.parts == nil {
		f.parts = map[string]bool{}
		maps.Copy(f.parts, f.before.brought)
		maps.Copy(f.parts, state.Descendants(state.FindResource(s.Config.Policy, f.object)))
		f.addTicketParts(s)
	}
	var events []apitypes.Event
	for _, e := range slices.Concat(f.ended(s), f.began(s), f.fencing(s)) {
		e.At = now.UTC()
		events = append(events, e)
	}
	if f.looked = s; f.widen(s, nil) {
		f.looked = nil
		return append(events, f.Look(s, decide, quorum, now)...)
	}
	if final := f.settled(s, decide, quorum); final != nil {
		events = append(events, apitypes.Event{At: now.UTC(), Final: final})
	}
	return events
}

// widen adds to the scope what the plan did not foresee: all that is tied to a resource that has failed, and
// what the change has displaced. It reports whether that is anything new.
func (f *Follower) widen(s *state.State, ready []policy.Action) bool {
	if f.scope == nil {
		return false
	}
	causes := f.displaced(s, ready)
	for _, e := range f.failed[f.widened:] {
		causes = append(causes, state.BaseName(e.Resource))
	}
	if f.widened = len(f.failed); len(causes) == 0 {
		return false
	}
	f.scope = maps.Clone(f.scope) // other waits for this change share it
	before, tied := len(f.scope), map[string]bool{}
	for _, name := range causes {
		if !tied[name] {
			maps.Copy(tied, decide.Related(s, name))
		}
	}
	maps.Copy(f.scope, tied)
	return len(f.scope) > before
}

func (f *Follower) began(s *state.State) []apitypes.Event {
	var out []apitypes.Event
	for _, id := range mapkeys.Sorted(s.Pending) {
		op := s.Pending[id]
		key := fmt.Sprintf("op %d %s %s", op.Index, op.Node, op.Action.HistoryID)
		if f.mine(op) && !f.seen[key] {
			f.seen[key] = true
			out = append(out, apitypes.Event{Began: new(health.Operation(op))})
		}
	}
	return out
}

// mine says whether an operation belongs to the change: it was ordered after
// it, or is about its object, and what the change is about.
func (f *Follower) mine(op *state.Operation) bool {
	if !f.concerns(op.Action.Resource) {
		return false
	}
	if op.Action.Task == policy.TaskNotify { // a clone's next actions wait for it, also if it is older
		return true
	}
	return op.Index > f.index || f.parts[state.BaseName(op.Action.Resource)] || f.isAbout(op.Node)
}

func (f *Follower) fencing(s *state.State) []apitypes.Event {
	var out []apitypes.Event
	add := func(key string, n apitypes.FenceNews) {
		if !f.fences[key] {
			f.fences[key] = true
			out = append(out, apitypes.Event{Fence: &n})
		}
	}
	for _, target := range mapkeys.Sorted(s.Fencing) {
		if x := s.Fencing[target]; x.Running {
			add(fmt.Sprintf("%s %d", x.ID, x.Attempt), apitypes.FenceNews{Target: target, Text: fmt.Sprintf("fencing %s (%s) by %s, attempt %d", target, x.Action, x.Executor, x.Attempt)})
		}
	}
	for _, x := range s.FenceLog {
		if x.Index <= f.index {
			continue
		}
		n := apitypes.FenceNews{Target: x.Target, OK: x.OK, Over: true, Text: fmt.Sprintf("%s of %s by %s confirmed in %.1f s", x.Action, x.Target, x.Executor, float64(x.Ended-x.Begun)/1000)}
		if !x.OK {
			n.Text = fmt.Sprintf("%s of %s by %s failed: %s", x.Action, x.Target, x.Executor, x.Error)
		}
		add(fmt.Sprintf("%s %d", x.ID, x.Index), n)
	}
	return out
}

// settled is the verdict once nothing of the change is in flight or about to begin. With
// thousands of resources a decision costs more than all else here, so it is asked for only
// where nothing is in flight.
func (f *Follower) settled(s *state.State, decide func() *decide.Decision, quorum bool) *apitypes.Final {
	if f.again() {
		return f.final(apitypes.SomeFailed, s, nil)
	}
	m, moving := s.Settings.Moves[f.object]
	if back := s.Settings.Moves[lookup.CloneOf(s.Config.Policy, f.object)]; back.Returns { // a restart may name the resource in the clone
		m, moving = back, true
	}
	if moving = moving && !m.Holds; moving {
		f.move = m
	}
	if moving || !quorum || len(f.waiting(s)) > 0 {
		return nil
	}
	d := decide()
	if d == nil || d.Index != s.Index {
		return nil
	}
	if f.widen(s, d.Ready) || f.ready(s, d) || f.queued(s, d) {
		return nil
	}
	held := f.awaitRelease(s, d, slices.Concat(f.held(s, d), f.unfenced(s, d), f.uncertain(s, d), WentBack(s, d, f.move)))
	switch {
	case len(f.failed) > 0:
		return f.final(apitypes.SomeFailed, s, held)
	case len(held) > 0:
		return f.final(apitypes.HeldBack, s, held)
	case len(f.releasing) > 0:
		return nil
	}
	return f.final(apitypes.Done, s, nil)
}

// manyTimes is how often an operation fails until nobody waits for it any longer: the cluster goes
// on with it for ever.
const manyTimes = 5

// again says whether something fails again and again.
func (f *Follower) again() bool {
	if len(f.failed) < manyTimes {
		return false
	}
	times := map[string]int{}
	for _, e := range f.failed {
		key := e.Task + " " + e.Resource + " " + e.Node
		if times[key]++; times[key] == manyTimes {
			return true
		}
	}
	return false
}

func (f *Follower) final(r apitypes.Result, s *state.State, held []policy.Blocked) *apitypes.Final {
	out := &apitypes.Final{Result: r, Index: s.Index, Failed: f.failed, Blocked: held}
	if r == apitypes.StillWorking {
		out.Waiting = slices.Concat(f.waiting(s), f.older(s), f.releasing)
	}
	return out
}

// waiting is what is in flight for the change.
func (f *Follower) waiting(s *state.State) []string {
	var out []string
	for _, id := range mapkeys.Sorted(s.Pending) {
		if op := s.Pending[id]; f.mine(op) {
			out = append(out, render.ActionText(op.Action)+" on "+op.Node)
		}
	}
	for _, target := range mapkeys.Sorted(s.Fencing) {
		if x := s.Fencing[target]; x.Running || x.Requested != "" {
			out = append(out, "fencing of "+target)
		}
	}
	for _, name := range mapkeys.Sorted(s.Nodes) {
		if s.FilesBehind(name) { // its starts wait for that
			out = append(out, "files and secrets on "+name)
		}
		if u := s.Nodes[name].Unfencing; u.Running && u.LastError == "" {
			out = append(out, "unfencing of "+name)
		}
	}
	return out
}

// ready says whether the decision wants something begun that is not in flight
// for a reason older than the change.
func (f *Follower) ready(s *state.State, d *decide.Decision) bool {
	old := map[string]bool{}
	for _, op := range s.Pending {
		old[op.Key] = !f.mine(op)
	}
	return slices.ContainsFunc(d.Ready, func(a policy.Action) bool {
		if n := s.Nodes[a.Node]; a.Kind == policy.FenceAction && a.Task == policy.TaskOn && n != nil && n.Unfencing.LastError != "" {
			return false // it is tried again for as long as it takes
		}
		return !old[a.ID] && (a.Kind == policy.FenceAction || f.concerns(a.Resource)) && (!f.before.ready[a.ID] || f.parts[state.BaseName(a.Resource)])
	})
}

// queued says whether an action of the change waits for one of another resource that is in flight or
// about to begin. The plan may have changed since: a fence device moves, for one, when a node's load does.
func (f *Follower) queued(s *state.State, d *decide.Decision) bool {
	busy := map[string]bool{} // such actions, and those that wait for them
	for _, op := range s.Pending {
		busy[op.Key] = !f.concerns(op.Action.Resource)
	}
	for _, a := range d.Ready {
		busy[a.ID] = a.Kind == policy.ResourceAction && !f.concerns(a.Resource)
	}
	for _, a := range d.Plan.Actions { // predecessors come first
		if !slices.ContainsFunc(a.After, func(id string) bool { return busy[id] }) {
			continue
		}
		if a.Kind == policy.ResourceAction && f.concerns(a.Resource) {
			return true
		}
		busy[a.ID] = true
	}
	return false
}

// older are the operations from before the change that it has to wait for.
func (f *Follower) older(s *state.State) []string {
	var out []string
	for _, id := range mapkeys.Sorted(s.Pending) {
		if op := s.Pending[id]; !f.mine(op) && f.concerns(op.Action.Resource) && state.Changes(op.Action.Task) {
			out = append(out, fmt.Sprintf("%s on %s, which was scheduled before this change and times out at %s",
				render.ActionText(op.Action), op.Node, lookup.Time(op.At+op.Action.StartDelayMS+op.Action.TimeoutMS).Format(lookup.TimeFormat)))
		}
	}
	return out
}
