package engine

import (
	"context"
	"errors"
)

// tryCommit returns why a primary's trial commit has not succeeded, or "".
func (i *instance) tryCommit(ctx context.Context) string {
	return i.trial.Run(ctx, i.Instance, func(ctx context.Context) map[string]position {
		rec, err := i.record()
		if err != nil || rec.Primary != i.Node || !rec.Whole {
			return nil
		}
		received := map[string]position{}
		peers, _ := i.askAll(ctx, i.recorded(rec), nil) // the survey reports a server that does not answer
		for _, p := range peers {
			if p.err == nil && p.Linked {
				received[p.node] = position{i.Agent, p.Received}
			}
		}
		return received
	}, func(ctx context.Context) (position, error) {
		c, own, err := i.local(ctx)
		if err == nil {
			defer c.Close()
			if own.Writable {
				err = c.Commit(ctx, own)
			}
		}
		if err == nil {
			own, err = c.State(ctx)
		}
		if errors.Is(err, ErrBusy) || errors.Is(err, ErrPassword) { // the monitor's own login reports these
			return position{agent: i.Agent}, nil
		}
		return position{i.Agent, own.Applied}, err
	})
}
