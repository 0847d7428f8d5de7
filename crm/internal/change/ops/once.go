package ops

import (
	"cmp"
	"context"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
)

type onceKey struct{}

// UnlessDone calls act with a context that marks its change. If a change with that mark was made
// before, or overtakes this one, it returns that change instead.
func (s *Service) UnlessDone(ctx context.Context, mark state.Once, act func(context.Context) error) (*apitypes.Change, error) {
	done := func() bool {
		_, done := s.backend.State().DoneWith(mark.Key)
		return done
	}
	var err error
	if !done() { // what this node has applied is certain even without quorum
		err = s.catchUp(ctx)
	}
	if err == nil && !done() {
		if err = act(context.WithValue(ctx, onceKey{}, mark)); err == nil {
			return nil, nil
		}
	}
	st := s.backend.State()
	switch first, found := st.DoneWith(mark.Key); {
	case !found:
		return nil, cmp.Or(err, error(ErrForgotten))
	case first.Request != mark.Request:
		return nil, apitypes.Errorf(apitypes.BadRequest, "this Idempotency-Key was used for another request, and nothing was done: take a new key for each change")
	default:
		return &apitypes.Change{Index: first.Index, Version: st.Config.Version, Object: first.Object, Text: first.Text}, nil
	}
}

// ErrForgotten is the answer to a repetition that comes after the cluster has forgotten its key.
var ErrForgotten = apitypes.Errorf(apitypes.Gone, "the cluster no longer knows whether this was carried out, so it is not done now: look at the timeline, and open the plan again if it is still to be done")

// markOnce gives a command the idempotency key of its request.
func markOnce(ctx context.Context, cmd *state.Command, object, text string) {
	if mark, ok := ctx.Value(onceKey{}).(state.Once); ok {
		mark.Object, mark.Text = object, text
		cmd.Once = &mark
	}
}
