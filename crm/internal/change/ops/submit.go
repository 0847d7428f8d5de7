package ops

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/follow"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/change/rules"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roller"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Change is what a request asks of the cluster.
type Change struct {
	guard.Intent
	Commands []state.Command // in order; mostly one

	Object  string // the resource or node that it is about
	Text    string // what was done
	Already string // the same if all is as asked already; "": Text, "as before"

	// Suppose gives the state that Carry will bring about before it proposes. The change is judged on that one.
	Suppose func(*state.State) *state.State
	// Describe adds to the previewed case what only the request knows, before the rules read it.
	Describe func(*guard.Case)
	// Carry is for an accepted change that takes more than its commands. propose brings those to the log.
	Carry func(propose func() (*apitypes.Change, error)) (*apitypes.Change, error)
}

func (ch *Change) last() state.Command { return ch.Commands[len(ch.Commands)-1] }

// inTurn are the verbs that are refused by what remains after them. Deploy scripts send such requests from several
// hosts at once. If another one reaches the log first, the change is judged again.
const inTurn = guard.Evict | guard.Move | guard.Stop | guard.SetServer

// Submit previews a change, has the rules judge it, and brings it to the log unless the request is a dry run.
func (r *Request) Submit(ch Change) (*apitypes.Change, error) {
	ch.DryRun, ch.Hurried, ch.Root = r.DryRun, r.Hurried, r.Root
	for i := range ch.Commands {
		ch.Commands[i].By = cmp.Or(ch.Commands[i].By, r.By)
	}
	if r.rehearsal != nil {
		return r.rehearse(ch)
	}
	for {
		// Invariant: "nothing changes" is said only of a state that has all that was acknowledged before the request
		// came. A node that lags would otherwise drop a request that undoes somebody else's.
		if !r.DryRun && ch.Commands[0].AsksForState() {
			if err := r.CatchUp(r.Ctx); err != nil {
				return nil, err
			}
		}
		from := r.Backend.State()
		answer, err := r.submitOn(from, ch)
		if err == nil || apitypes.AsError(err).Kind != apitypes.Stale || r.DryRun || r.Ctx.Err() != nil {
			return answer, err
		}
		// Another change came first. It may have been an earlier try of this very request.
		if now := r.Backend.State(); !now.Overtakes(from.Index) || !ch.Verb.In(inTurn) && !now.Unchanged(ch.last(), time.Now()) {
			return nil, err
		}
	}
}

func (r *Request) submitOn(from *state.State, ch Change) (*apitypes.Change, error) {
	same := from.Unchanged(ch.last(), time.Now())
	if same && !r.DryRun {
		return r.unchanged(from, ch), nil
	}
	answers := &inquiry.Answers{}
	p, verdict, err := r.Judge(from, ch, answers)
	if err != nil {
		return nil, err
	}
	notes, probed, err := r.probeReleased(ch, p, verdict)
	if probed {
		from = r.Backend.State()
		p, verdict, err = r.Judge(from, ch, answers)
	}
	if err != nil {
		return nil, err
	}
	answer := &apitypes.Change{DryRun: true, Changed: !same, Object: ch.Object, Text: ch.Text}
	if same {
		answer.Text = ch.already()
	}
	if !r.DryRun {
		if answer, err = r.carry(from, ch, reachOf(ch, p)); err != nil {
			return nil, err
		}
	} else if answer.Plan = p.Plan; p.Plan != nil {
		verdict.FillPlan(p.Plan)
		if ch.Verb.In(guard.Resume) {
			p.Plan.Turns = plannedTurns(roller.PlanRollout(p.From, p.To, p.World))
		}
		if ch.Verb != guard.Apply { // the plan of a configuration lists what it removes
			p.Plan.Down = p.Down()
		}
	}
	answer.Notes = append(notes, answer.Notes...)
	verdict.FillChange(answer)
	answer.Partly = len(answer.Held) > 0 && managesSome(p, ch.Intent)
	return answer, nil
}

// Judge previews a change on a state, and returns an error if the state or a rule refuses it.
func (r *Request) Judge(from *state.State, ch Change, answers *inquiry.Answers) (*preview.Preview, guard.Verdict, error) {
	p := &preview.Preview{World: r.World(), From: from}
	if !r.DryRun && !guard.Judges(rules.All, ch.Verb) {
		return p, nil, nil // the log judges it, which may know more than this node
	}
	if ch.Suppose != nil {
		p.From = ch.Suppose(from)
	}
	p.To = p.From
	for _, cmd := range ch.Commands {
		var err error
		if p.To, err = lookup.Imagine(p.To, cmd, p.Now); err != nil {
			return nil, nil, apitypes.AsError(err)
		}
	}
	if ch.Verb.In(guard.Placing) {
		decided, err := r.compare(p.World, from, p.From, p.To)
		if err != nil && !r.DryRun && !ch.Verb.In(guard.Move|guard.Restart) {
			return p, nil, nil // the change may be what lets the engine decide again
		} else if err != nil {
			return nil, nil, err
		}
		p = decided
	}
	c := &guard.Case{Intent: ch.Intent, Preview: p, Command: ch.last()}
	if ch.Describe != nil {
		ch.Describe(c)
	}
	verdict := r.hear(c, answers)
	if refusal := verdict.Refusal(r.DryRun && ch.Verb == guard.Apply); refusal != nil && !ch.Unasked {
		return nil, nil, refusal
	}
	return p, verdict, nil
}

// compare previews the change from one state to another. The controller's decision on the present state is at hand.
func (s *Service) compare(w preview.World, present, from, to *state.State) (*preview.Preview, error) {
	before, err := s.Backend.Decision(w.Now)
	if err != nil || before.Index != present.Index {
		if before, err = w.Decide(present); err != nil {
			return nil, err
		}
	}
	return w.Compare(from, before, to)
}

func (r *Request) hear(c *guard.Case, answers *inquiry.Answers) guard.Verdict {
	h := guard.Open(rules.All, c)
	r.inquire(r.Ctx, answers, h.Round)
	return h.Verdict()
}

// unchanged answers a request for what is so already. That gets no entry in the log, and so no version and no line
// in the audit.
func (r *Request) unchanged(st *state.State, ch Change) *apitypes.Change {
	answer, cmd := &apitypes.Change{Index: st.Index, Version: st.Config.Version, Object: ch.Object, Text: ch.already()}, ch.last()
	if ch.Unasked = true; ch.Verb.In(guard.Apply | guard.Restore) {
		cmd = state.Command{SetCluster: &state.SetCluster{}} // with its old base it can not be imagined
	} else if p, verdict, err := r.Judge(st, ch, &inquiry.Answers{}); err == nil {
		verdict.FillChange(answer)
		answer.Partly = len(answer.Held) > 0 && managesSome(p, ch.Intent)
	}
	r.before.PutUnchanged(st.Index, ch.Object, follow.Before(r.Backend, cmd, nil, time.Now()))
	return answer
}

func (ch *Change) already() string { return cmp.Or(ch.Already, ch.Text+", as before"+nothingChanges) }

const nothingChanges = ": nothing changes"

// managesSome says whether the cluster acts on any part of a change's resource, or on anything that its nodes run.
func managesSome(p *preview.Preview, in guard.Intent) bool {
	parts := state.Descendants(state.FindResource(p.To.Config.Policy, in.Resource))
	return slices.ContainsFunc(p.First.Plan.Current, func(at policy.Placement) bool {
		return !at.Unmanaged && (parts[state.BaseName(at.Resource)] || in.Resource == "" && slices.Contains(in.Nodes, at.Node))
	})
}

// reachOf spares the wait for a configuration a second preview, which is large for a large one.
func reachOf(ch Change, p *preview.Preview) *follow.Reach {
	if ch.Verb != guard.Apply || p.Plan == nil || !p.Cluster.Quorum {
		return nil
	}
	return follow.ReachOf(p)
}

// carry brings an accepted change about.
func (r *Request) carry(judgedOn *state.State, ch Change, foreseen *follow.Reach) (*apitypes.Change, error) {
	propose := func() (answer *apitypes.Change, err error) {
		for i, cmd := range ch.Commands {
			if i == 0 && ch.Verb.In(inTurn) {
				cmd.Weighed = judgedOn.Index
			}
			if i == len(ch.Commands)-1 { // so that a repetition finishes a request that broke off
				markOnce(r.Ctx, &cmd, ch.Object, ch.Text)
			}
			if answer, err = r.Propose(r.Ctx, cmd, foreseen, ch.Object, ch.Text); err != nil {
				break
			}
		}
		return answer, err
	}
	if ch.Carry != nil {
		return ch.Carry(propose)
	}
	return propose()
}

// Propose waits until a command is in the log and applied here.
func (s *Service) Propose(ctx context.Context, cmd state.Command, foreseen *follow.Reach, object, text string) (*apitypes.Change, error) {
	select {
	case s.changing <- struct{}{}:
		defer func() { <-s.changing }()
	default:
		return nil, apitypes.Errorf(apitypes.Unavailable, "%d changes are already pending on this node: try again in a moment", maxChanges)
	}
	wait, cancel := context.WithTimeout(ctx, ChangeLimit)
	defer cancel()
	before := follow.Before(s.Backend, cmd, foreseen, time.Now())
	out, err := s.Backend.Propose(wait, cmd)
	if err != nil {
		return nil, err
	}
	if out.Refused != nil {
		return nil, apitypes.FromRefusal(out.Refused)
	}
	s.before.Put(out.Index, before)
	s.Log.Info("changed", "author", cmd.By, "what", text)
	return &apitypes.Change{Changed: true, Index: out.Index, Version: out.Version, Text: text, Object: object}, nil
}

// Record submits a command on which no placement depends.
func (r *Request) Record(object, text string, cmd state.Command) (*apitypes.Change, error) {
	return r.Submit(Change{Intent: guard.Intent{Verb: guard.Record}, Commands: []state.Command{cmd}, Object: object, Text: text})
}

type onceKey struct{}

// UnlessDone calls act with a context that marks its change. If a change with that mark was made
// before, or overtakes this one, it returns that change instead.
func (s *Service) UnlessDone(ctx context.Context, mark state.Once, act func(context.Context) error) (*apitypes.Change, error) {
	done := func() bool {
		_, done := s.Backend.State().DoneWith(mark.Key)
		return done
	}
	var err error
	if !done() { // what this node has applied is certain even without quorum
		err = s.CatchUp(ctx)
	}
	if err == nil && !done() {
		if err = act(context.WithValue(ctx, onceKey{}, mark)); err == nil {
			return nil, nil
		}
	}
	st := s.Backend.State()
	switch first, found := st.DoneWith(mark.Key); {
	case !found:
		return nil, cmp.Or(err, error(ErrForgotten))
	case first.Request != mark.Request:
		return nil, apitypes.Errorf(apitypes.BadRequest, "this Idempotency-Key was used for another request, and nothing was done: use a new key for each change")
	default:
		return &apitypes.Change{Index: first.Index, Version: st.Config.Version, Object: first.Object, Text: first.Text}, nil
	}
}

// ErrForgotten is the answer to a repetition that comes after the cluster has forgotten its key.
var ErrForgotten = apitypes.Errorf(apitypes.Gone, "the request was not repeated, because the cluster no longer knows whether it was already applied: check the timeline, and reopen the plan if necessary")

// markOnce gives a command the idempotency key of its request.
func markOnce(ctx context.Context, cmd *state.Command, object, text string) {
	if mark, ok := ctx.Value(onceKey{}).(state.Once); ok {
		mark.Object, mark.Text = object, text
		cmd.Once = &mark
	}
}
