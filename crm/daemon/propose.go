package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbservice"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Propose brings a command to the log and waits until it is applied here.
func (d *Daemon) Propose(ctx context.Context, cmd state.Command) (state.Outcome, error) {
	cmd.At = time.Now().UnixMilli()
	data, err := d.encode(cmd)
	if r, ok := errors.AsType[*state.Refusal](err); ok {
		return state.Outcome{Refused: r}, nil
	}
	if err == nil {
		err = d.screen(cmd, data)
	}
	if err != nil {
		return state.Outcome{}, err
	}
	end := d.logWaits.begin()
	out, err := d.member.Propose(ctx, data)
	if d.stall.note(time.Now(), end(err), ctx.Err()); err != nil {
		return state.Outcome{}, err
	}
	answer, ok := out.Value.(state.Outcome)
	if !ok {
		return state.Outcome{}, core.ErrOutcomeUnknown
	}
	if r := answer.Refused; r != nil && r.Kind == state.Failed {
		return state.Outcome{}, fmt.Errorf("%w: %s", core.ErrOutcomeUnknown, r.Text)
	}
	return answer, nil
}

// encode renders a command for the log, with the cluster's time.
func (d *Daemon) encode(cmd state.Command) ([]byte, error) {
	v := d.member.View()
	cmd.SetClock(v.ClusterTime(time.Now()))
	return cmd.EncodeFor(v.Format)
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
		if sleep.For(ctx, pause) != nil {
			return errors.Join(ctx.Err(), err)
		}
	}
}

// regained clears an operation's failure after the missing prerequisite has returned, as 'crm
// resource cleanup' would.
func (d *Daemon) regained(ctx context.Context, resource, operation string) {
	err := d.proposeWithRetry(ctx, state.Command{By: d.name, Cleanup: &state.Cleanup{Resource: resource, Node: d.name, Operation: operation, Regained: true}})
	if err != nil {
		d.log.Info("cannot clear a resource failure", "resource", resource, "operation", operation, "error", err)
	}
}

// proposeOnce proposes a command once, in this node's name. A refusal is an error.
// The wait includes failure-timeout, because a leader can be silent for that long before it is replaced.
func (d *Daemon) proposeOnce(ctx context.Context, cmd state.Command) error {
	ctx, cancel := context.WithTimeout(ctx, d.member.View().FailureTimeout+proposalLimit)
	defer cancel()
	cmd.By = d.name
	out, err := d.Propose(ctx, cmd)
	if err == nil && out.Refused != nil {
		return out.Refused
	}
	return err
}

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
const maxResults = 256

// resultService writes the executor's results to the log in batches.
type resultService struct {
	local.Node
	propose   func(context.Context, state.Command) (state.Outcome, error)
	scans     *scanService
	balancing *lbservice.Service

	reports chan reported
}

// report brings an executor's result to the log. A refusal is an answer: the
// result is void, and asking again would not change that.
func (s *resultService) report(ctx context.Context, r state.Result) (uint64, error) {
	if err := s.scans.publishAside(ctx, r.Resource); err != nil {
		return 0, err
	}
	s.balancing.Publish(ctx, r)
	if together := (state.Command{Results: &state.Results{r}}); together.TooNew(s.View().Format) != nil {
		return s.proposeResults(ctx, state.Command{Result: &r})
	}
	mine := reported{r, make(chan answered, 1)}
	select {
	case s.reports <- mine:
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

// run proposes results. Results that arrive during a proposal are batched: with a
// thousand resources, one entry for each would cost more than the starts.
func (s *resultService) run(ctx context.Context) {
	for {
		var all []reported
		select {
		case r := <-s.reports:
			all = append(all, r)
		case <-ctx.Done():
			return
		}
		all = gatherResults(all, s.reports, s.Machine.State(), s.Name)
		cmd := state.Command{Result: &all[0].result}
		if len(all) > 1 {
			results := make(state.Results, len(all))
			for i := range all {
				results[i] = all[i].result
			}
			cmd = state.Command{Results: &results}
		}
		index, err := s.proposeResults(ctx, cmd)
		for _, r := range all {
			r.answer <- answered{index, err}
		}
	}
}

// waitPerHistory makes 50 ms in the largest cluster, and next to nothing in a usual one.
const waitPerHistory = 5 * time.Microsecond

// gatherResults adds the results that are there. Each entry makes all members copy the node's table of
// histories, so it also waits for the node's other orders, for a time in proportion to that table.
func gatherResults(all []reported, more <-chan reported, st *state.State, node string) []reported {
	owed, wait := ordersOf(st, node), time.Duration(0)
	if me := st.Nodes[node]; me != nil {
		wait = waitPerHistory * time.Duration(len(me.History))
	}
	if wait < time.Millisecond { // no timer is that exact
		owed = 0
	}
	for over := time.After(wait); len(all) < min(owed, maxResults); {
		select {
		case r := <-more:
			all = append(all, r)
		case <-over:
			owed = 0
		}
	}
	for len(all) < maxResults {
		select {
		case r := <-more:
			all = append(all, r)
		default:
			return all
		}
	}
	return all
}

// ordersOf counts a node's operations in flight.
func ordersOf(st *state.State, node string) (n int) {
	for _, op := range st.Pending {
		if op.Node == node {
			n++
		}
	}
	return n
}

// proposeResults proposes results once.
func (s *resultService) proposeResults(ctx context.Context, cmd state.Command) (uint64, error) {
	wait, cancel := context.WithTimeout(ctx, proposalLimit)
	defer cancel()
	cmd.By = s.Name
	out, err := s.propose(wait, cmd)
	if err != nil {
		return 0, err
	}
	if out.Refused != nil {
		s.Log.Debug("operation results arrived too late", "reason", out.Refused.Text)
	}
	return out.Index, nil
}

// order says whether the log has taken what this node has decided as the leader of a term.
func (d *Daemon) order(ctx context.Context, term uint64, cmd state.Command) bool {
	cmd.By, cmd.Term = cmp.Or(cmd.By, d.name), term
	data, err := d.encode(cmd)
	if err != nil || d.screen(cmd, data) != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, proposalLimit)
	defer cancel()
	out, err := d.member.ProposeAsLeader(ctx, term, data)
	answer, _ := out.Value.(state.Outcome)
	return err == nil && answer.Refused == nil
}
