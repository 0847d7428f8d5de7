package follow

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Baseline is what was going on and blocked before a change, so that a wait for
// the change is not about older troubles.
type Baseline struct {
	ready   map[string]bool  // ids of actions that were about to begin
	blocked map[string]bool  // blockedKey
	leaving []apitypes.Ended // stops of what was removed or restarts: the state forgets them at once
	running map[string]bool  // by leftKey
	rest    rest

	brought map[string]bool // resources that the change brings, or brings back
	move    state.Move      // that it asks for, which may be over before anybody waits

	releases bool // it revokes a ticket, or puts one in standby

	Scope func() map[string]bool // see scopeOf; nil: nothing is known of the change
}

// keepBaselines is how many changes are remembered; a wait usually follows its
// change at once.
const keepBaselines = 64

// Baselines remembers them by the index of the change.
type Baselines struct {
	mu    sync.Mutex
	known map[uint64]*Baseline
	order []uint64

	unchanged map[unchangedAt]*Baseline
}

// unchangedAt names a request that changed nothing. Its index is that of somebody else's entry.
type unchangedAt struct {
	index  uint64
	object string
}

// PutUnchanged remembers the baseline of a request that changed nothing.
func (b *Baselines) PutUnchanged(index uint64, object string, base *Baseline) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.unchanged == nil {
		b.unchanged = map[unchangedAt]*Baseline{}
	}
	if len(b.unchanged) >= keepBaselines {
		delete(b.unchanged, slices.MinFunc(slices.Collect(maps.Keys(b.unchanged)), func(x, y unchangedAt) int { return cmp.Compare(x.index, y.index) }))
	}
	b.unchanged[unchangedAt{index, object}] = base
}

// About is get for a wait that names its object.
func (b *Baselines) About(index uint64, object string) *Baseline {
	b.mu.Lock()
	base := b.unchanged[unchangedAt{index, object}]
	b.mu.Unlock()
	return cmp.Or(base, b.get(index))
}

// Put remembers the baseline of the change at an index.
func (b *Baselines) Put(index uint64, base *Baseline) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.known == nil {
		b.known = map[uint64]*Baseline{}
	}
	b.known[index] = base
	b.order = append(b.order, index)
	if len(b.order) > keepBaselines {
		delete(b.known, b.order[0])
		b.order = b.order[1:]
	}
}

// get is never nil: nothing is known of an old change.
func (b *Baselines) get(index uint64) *Baseline {
	b.mu.Lock()
	defer b.mu.Unlock()
	if base := b.known[index]; base != nil {
		return base
	}
	return &Baseline{}
}

// Before takes the baseline for a change that is about to be made. foreseen may be nil.
func Before(b backend.Backend, cmd state.Command, foreseen *Reach, now time.Time) *Baseline {
	from, w := b.State(), preview.World{Cluster: b.Cluster(), Now: now}
	base := &Baseline{ready: map[string]bool{}, blocked: map[string]bool{}, move: moveOf(w, from, cmd), releases: releasesTicket(cmd.SetTicket)}
	base.Scope = sync.OnceValue(func() map[string]bool { return scopeOf(w, from, cmd, foreseen) }) // for waiting clients
	d, err := b.Decision(now)
	if err != nil {
		return base
	}
	for _, a := range d.Ready {
		base.ready[a.ID] = true
	}
	for _, op := range from.Pending { // if it is wanted again when it has ended, that is a new attempt
		delete(base.ready, op.Key)
	}
	base.blocked, base.rest = blockedKeys(lookup.Blocked(d)), restOf(from, d)
	base.running = map[string]bool{}
	for _, p := range d.Plan.Current {
		if lookup.Active(p) && p.Pending == "" && !p.Failed {
			base.running[leftKey(p.Node, p.Resource)] = true
		}
	}
	removed := from.Removed
	if c := cmd.SetConfig; c != nil {
		removed, base.brought = c.Remains, brought(from.Config.Policy, c.Policy)
	} else if r := cmd.RestoreBackup; r != nil {
		removed, base.brought = r.Config.Remains, brought(from.Config.Policy, r.Config.Policy)
	} else if r := cmd.Restart; r != nil { // the start takes the place of the stop in the history
		removed = []state.Remains{{Gone: mapkeys.Sorted(state.Descendants(state.FindResource(from.Config.Policy, r.Resource)))}}
	}
	base.leaving = leaving(removed, d.Plan.Current)
	if r := cmd.Restart; r != nil && r.Node != "" {
		base.leaving = slices.DeleteFunc(base.leaving, func(x apitypes.Ended) bool { return x.Node != r.Node })
	}
	return base
}

// brought are the resources of a configuration that another one does not have. What a rollback
// brings back may still run, or be stopping: then the plan has nothing to do for it yet.
func brought(before, after *policy.Config) map[string]bool {
	was, out := map[string]bool{}, map[string]bool{}
	for i := range before.Resources {
		maps.Copy(was, state.Descendants(&before.Resources[i]))
	}
	for i := range after.Resources {
		for name := range state.Descendants(&after.Resources[i]) {
			if !was[name] {
				out[name] = true
			}
		}
	}
	return out
}

// Reach is the little of a change's preview that a wait needs.
type Reach struct {
	resources map[string]bool
	blocked   []policy.Blocked
}

// ReachOf finds the resources that a preview acts on.
func ReachOf(p *preview.Preview) *Reach {
	plan, names := p.Plan, map[string]bool{}
	for _, a := range plan.Actions {
		names[state.BaseName(a.Resource)] = true
		if a.Task == policy.TaskDemote { // the agents' new scores can move or stop more than was planned
			maps.Copy(names, decide.Related(p.To, a.Resource))
		}
	}
	for _, name := range plan.AfterPromotion {
		names[name] = true
	}
	for _, m := range slices.Concat(plan.Moves, cmp.Or(plan.Later, &apitypes.Later{}).Moves) {
		names[state.BaseName(m.Resource)] = true
	}
	return &Reach{names, plan.Blocked}
}

// scopeOf are the resources that a change is about: those for which the plan with it
// differs from the plan without. What happens to any other one meanwhile is no outcome of
// the change, and must not decide on the exit code of the command that made it. Nil: it can
// not be told, and all counts.
func scopeOf(w preview.World, from *state.State, cmd state.Command, with *Reach) map[string]bool {
	w.Cluster.Quorum = true
	d, err := w.Decide(from)
	if err != nil {
		return nil
	}
	without, err := w.Compare(from, d, from)
	if err != nil {
		return nil
	}
	if with == nil {
		to, err := lookup.Imagine(from, cmd, w.Now)
		if err != nil {
			return nil
		}
		p, err := without.Instead(to)
		if err != nil {
			return nil
		}
		with = ReachOf(p)
	}
	was, is := blockedKeys(without.Plan.Blocked), blockedKeys(with.blocked)
	for _, b := range slices.Concat(without.Plan.Blocked, with.blocked) { // only with the change, or only without it
		if key := blockedKey(b); was[key] != is[key] {
			with.resources[state.BaseName(b.Resource)] = true
		}
	}
	return with.resources
}

// leaving lists stops, the last member of a group first.
func leaving(removed []state.Remains, now []policy.Placement) []apitypes.Ended {
	gone := state.GoneIn(removed)
	var out []apitypes.Ended
	for _, p := range now {
		name := state.BaseName(p.Resource)
		if lookup.Active(p) && gone[name] {
			out = append(out, apitypes.Ended{Task: policy.TaskStop, Resource: name, Node: p.Node, OK: true, Result: render.ResultText(0)})
		}
	}
	slices.Reverse(out)
	return out
}

func blockedKey(b policy.Blocked) string { return b.Task + " " + b.Resource + " " + b.Node }

func blockedKeys(list []policy.Blocked) map[string]bool {
	out := map[string]bool{}
	for _, b := range list {
		out[blockedKey(b)] = true
	}
	return out
}
