package daemon

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// runRepairs takes this node's steps in the repair of an entry that a member cannot apply; see [state.Repair].
func (d *Daemon) runRepairs(ctx context.Context) {
	const shortest, longest = 100 * time.Millisecond, 10 * time.Second
	for pause := shortest; ctx.Err() == nil; {
		changed, retry := d.machine.Changed(), (<-chan time.Time)(nil)
		if r := d.machine.State().Repairs; r.Held == nil && len(r.Waiting) == 0 {
			pause = shortest
		} else {
			if d.stepRepair(ctx) { // a repair is a large entry
				pause = min(pause*3/2, longest)
			}
			changed, retry = nil, time.After(pause)
		}
		select {
		case <-changed:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

// stepRepair reports whether this node has proposed a command.
func (d *Daemon) stepRepair(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, proposalLimit)
	defer cancel()
	if d.member.View().Format < state.RepairFormat || d.member.Barrier(ctx) != nil { // the log may already hold the repair
		return false
	}
	var live []string
	for _, m := range d.member.View().Members {
		if !m.Witness && m.State != core.StateLost {
			live = append(live, m.Name)
		}
	}
	cmd, err := d.machine.State().RepairStep(d.name, live)
	if cmd == nil && err == nil {
		return false
	}
	var data []byte
	if err == nil {
		cmd.At = time.Now().UnixMilli()
		data, err = d.encode(*cmd)
	}
	if err == nil {
		_, err = d.member.Propose(ctx, data)
	}
	if err != nil {
		d.log.Warn("cannot write to the cluster log to repair the state", "error", err)
	}
	return true
}

// screen returns an error for a command that must stay out of the log; see [state.Screen]. Only repairs and
// takeovers are exempt.
func (d *Daemon) screen(cmd state.Command, data []byte) error {
	err := state.Screen(d.machine.State(), data, d.member.View().Format, cmd.Term)
	if err == nil {
		return nil
	}
	d.machine.defects.note("the command "+cmd.Name(), err)
	return fmt.Errorf("the command %s was not written to the cluster log: %w", cmd.Name(), err)
}
