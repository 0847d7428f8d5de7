package daemon

import (
	"context"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// reported is a result on its way to the log.
type reported struct {
	result state.Result
	answer chan answered // one value
}

type answered struct {
	index uint64
	err   error
}

// maxResults limits the results in one entry. Hundreds take no longer than one, but larger
// entries would delay the heartbeats that share their stream.
const maxResults = 128

// report brings an executor's result to the log. A refusal is an answer: the
// result is void, and asking again would not change that.
func (d *Daemon) report(ctx context.Context, r state.Result) (uint64, error) {
	if err := d.publishAside(ctx, r.Resource); err != nil {
		return 0, err
	}
	d.publishBalancing(ctx, r)
	if together := (state.Command{Results: &state.Results{r}}); together.TooNew(d.member.View().Format) != nil {
		return d.proposeResults(ctx, state.Command{Result: &r})
	}
	mine := reported{r, make(chan answered, 1)}
	select {
	case d.reports <- mine:
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	select {
	case a := <-mine.answer:
		return a.index, a.err
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

// runReports proposes results. Results that arrive during a proposal are batched: with a
// thousand resources, one entry for each would cost more than the starts.
func (d *Daemon) runReports(ctx context.Context) {
	for {
		var all []reported
		select {
		case r := <-d.reports:
			all = append(all, r)
		case <-ctx.Done():
			return
		}
		for more := true; more && len(all) < maxResults; {
			select {
			case r := <-d.reports:
				all = append(all, r)
			default:
				more = false
			}
		}
		cmd := state.Command{Result: &all[0].result}
		if len(all) > 1 {
			results := make(state.Results, len(all))
			for i := range all {
				results[i] = all[i].result
			}
			cmd = state.Command{Results: &results}
		}
		index, err := d.proposeResults(ctx, cmd)
		for _, r := range all {
			r.answer <- answered{index, err}
		}
	}
}

// proposeResults proposes results once.
func (d *Daemon) proposeResults(ctx context.Context, cmd state.Command) (uint64, error) {
	wait, cancel := context.WithTimeout(ctx, proposalLimit)
	defer cancel()
	cmd.By = d.name
	out, err := d.Propose(wait, cmd)
	if err != nil {
		return 0, err
	}
	if out.Refused != nil {
		d.log.Debug("results came too late", "reason", out.Refused.Text)
	}
	return out.Index, nil
}
