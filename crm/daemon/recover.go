package daemon

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Prospect describes the state from which this node would continue after [Daemon.Recover].
func (d *Daemon) Prospect(ctx context.Context) (*api.Recovery, error) {
	p, err := d.member.Prospect(ctx)
	if err != nil {
		return nil, err
	}
	out := &api.Recovery{Node: d.name, Voter: p.Voter, Majority: p.Majority, Last: p.Last, Term: p.LastTerm, Committed: p.Committed, Others: []api.Missing{}}
	for _, o := range p.Others {
		out.Others = append(out.Others, api.Missing{
			Name: o.Name, Voter: o.Voter, Witness: o.Witness, Heard: o.Heard, Last: o.Last, Term: o.LastTerm, Committed: o.Applied,
		})
	}
	return out, nil
}

// Recover makes this node a majority by itself.
func (d *Daemon) Recover(ctx context.Context, off []string, cmd state.Command) error {
	cmd.At = time.Now().UnixMilli()
	data, err := cmd.EncodeFor(core.Format) // a recovery raises the log to this program's format
	if err != nil {
		return err
	}
	out, err := d.member.Recover(ctx, off, data)
	if err != nil {
		return err
	}
	if answer, ok := out.Value.(state.Outcome); ok && answer.Refused != nil {
		return answer.Refused
	}
	return nil
}
