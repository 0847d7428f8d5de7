package daemon

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Propose brings a command to the log and waits until it is applied here.
func (d *Daemon) Propose(ctx context.Context, cmd state.Command) (state.Outcome, error) {
	cmd.At = time.Now().UnixMilli()
	data, err := cmd.EncodeFor(d.member.View().Format)
	if r, ok := errors.AsType[*state.Refusal](err); ok {
		return state.Outcome{Refused: r}, nil
	}
	if err != nil {
		return state.Outcome{}, err
	}
	out, err := d.member.Propose(ctx, data)
	if d.stall.note(time.Now(), err, ctx.Err()); err != nil {
		return state.Outcome{}, err
	}
	answer, ok := out.Value.(state.Outcome)
	if !ok {
		return state.Outcome{}, core.ErrOutcomeUnknown
	}
	return answer, nil
}

// proposeWithRetry proposes a command until the log applies or refuses it. The command must be
// idempotent.
func (d *Daemon) proposeWithRetry(ctx context.Context, cmd state.Command) error {
	for pause := 20 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		wait, cancel := context.WithTimeout(ctx, proposalLimit)
		out, err := d.Propose(wait, cmd)
		cancel()
		if err == nil {
			if out.Refused != nil {
				return out.Refused
			}
			return nil
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return errors.Join(ctx.Err(), err)
		}
	}
}

// regained clears an operation's failure after the missing prerequisite has returned, as 'crm
// resource cleanup' would.
func (d *Daemon) regained(ctx context.Context, resource, operation string) {
	err := d.proposeWithRetry(ctx, state.Command{By: d.name, Cleanup: &state.Cleanup{Resource: resource, Node: d.name, Operation: operation, Regained: true}})
	if err != nil {
		d.log.Info("a failure is not forgotten", "resource", resource, "operation", operation, "error", err)
	}
}

// proposeOnce proposes a command once, in this node's name. A refusal is an error.
func (d *Daemon) proposeOnce(ctx context.Context, cmd state.Command) error {
	ctx, cancel := context.WithTimeout(ctx, proposalLimit)
	defer cancel()
	cmd.By = d.name
	out, err := d.Propose(ctx, cmd)
	if err == nil && out.Refused != nil {
		return out.Refused
	}
	return err
}
