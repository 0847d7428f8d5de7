package daemon

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// failure is why a takeover could not fence its target, and when that last held.
type failure struct {
	why string
	at  time.Time
}

// takeoverFailed says why a takeover has failed since a time, or is "".
func (d *Daemon) takeoverFailed(since time.Time) string {
	if f := d.takeoverFailure.Load(); f != nil && !since.IsZero() && f.at.After(since) {
		return f.why
	}
	return ""
}

// TakeOver makes this node a majority after an operator has confirmed that the other node is
// off.
func (d *Daemon) TakeOver(ctx context.Context, r fencing.Receipt, who string, acceptLoss bool) error {
	d.log.Warn("a person says that the other node is off: taking over", "target", r.Target, "who", who, "accept-loss", acceptLoss)
	cmd := state.Command{By: who, TakeOver: &state.TakeOver{Reason: "confirmed by " + who, Receipt: r}}
	return d.takeOver(ctx, r, cmd, acceptLoss)
}

// takeOver makes this node a majority, with cmd as its first entry.
func (d *Daemon) takeOver(ctx context.Context, r fencing.Receipt, cmd state.Command, force bool) error {
	ctx, cancel := context.WithTimeout(ctx, proposalLimit)
	defer cancel()
	cmd.At = time.Now().UnixMilli()
	if cmd.TakeOver != nil {
		own := *cmd.TakeOver
		own.Heard, cmd.TakeOver = d.lastHeard(r.Target), &own
	}
	data, err := cmd.EncodeFor(d.member.View().Format)
	if err != nil {
		return err
	}
	out, err := d.member.TakeOver(ctx, r.Target, r.Boot, data, force)
	if err != nil {
		return err
	}
	if answer, ok := out.Value.(state.Outcome); ok && answer.Refused != nil {
		return answer.Refused
	}
	return nil
}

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
