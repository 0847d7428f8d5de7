package daemon

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// runIsolation watches for the loss of the majority. When it has lasted for the
// failure timeout, this node ends what its no-quorum-policy wants ended. It does
// so on a private copy of the state: nothing that it finds out alone is agreed,
// and the executor tells the log when there is one again.
func (d *Daemon) runIsolation(ctx context.Context) {
	tick := time.NewTicker(500 * time.Millisecond)
	defer tick.Stop()
	var solitude control.IsolationTimer
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-tick.C:
			d.endIfFenced(ctx)
			limit := time.Duration(d.failureTimeout.Load())
			if solitude.Lasts(now, !d.majority() && d.joined(), d.machine.State().Index, limit) {
				d.log.Warn("no majority: ending what the no-quorum-policy wants ended", "for", limit)
				d.isolated(ctx)
				solitude = control.IsolationTimer{}
			}
		}
	}
}

// majority says whether this node is part of one, or can become one alone: until
// then what it runs goes on, for the other one fences it before it starts any.
func (d *Daemon) majority() bool {
	v := d.member.View()
	return v.Quorum || v.Right
}

// endIfFenced ends all that runs here once this very boot was fenced: a device
// that cuts a machine off its disks lets it run, and an address that is still up
// here would be up twice. What was under way when it was fenced is found by the
// next look, so this goes on for as long as there is anything.
func (d *Daemon) endIfFenced(ctx context.Context) {
	n := d.machine.State().Nodes[d.name]
	if n == nil || !n.Fenced || n.Phase != state.PhaseDown || n.Boot != d.member.View().Boot {
		return
	}
	results := d.exec.EndAll(ctx)
	for _, name := range slices.Sorted(maps.Keys(results)) {
		d.log.Error("this boot was fenced and goes on: ended what runs here; boot this machine again", "resource", name, "result", results[name].String())
	}
}

// isolated runs until there is a majority again, or there was one: new entries are
// applied, and they may have ordered what stands on what is to be ended.
func (d *Daemon) isolated(ctx context.Context) {
	s := d.machine.State()
	alone := func() bool { return !d.majority() && d.machine.State().Index == s.Index }
	tick := time.NewTicker(500 * time.Millisecond)
	defer tick.Stop()
	for ctx.Err() == nil && alone() {
		actions, err := control.Isolated(s, time.Now(), d.name)
		if err != nil {
			d.log.Error("no decision without a majority", "error", err)
		}
		s = d.endAll(ctx, s, actions, alone)
		if len(actions) > 0 {
			continue
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
}

// endAll runs stops and demotes of independent resources side by side, for as long as
// that is wanted.
func (d *Daemon) endAll(ctx context.Context, s *state.State, actions []policy.Action, wanted func() bool) *state.State {
	type ended struct {
		action policy.Action
		result agents.Result
	}
	results := make(chan ended, len(actions))
	for _, a := range actions {
		go func() { results <- ended{a, d.exec.EndWhile(ctx, a, wanted)} }()
	}
	for range actions {
		e := <-results
		d.log.Info("ended without a majority", "resource", e.action.Resource, "action", e.action.Task, "result", e.result.String())
		s = state.Ended(s, d.name, e.action, e.result.Status == agents.Done && e.result.Code == agents.OK, time.Now().UnixMilli())
	}
	return s
}
