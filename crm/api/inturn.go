package api

import (
	"bytes"
	"context"
	"io"
	"net/http"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
)

type turnKey struct{}

// inTurn is for a handler that refuses a change by what remains after it. Deploy scripts send such requests
// from several hosts at once. If another one reaches the log first, the handler judges its change again.
func (s *Server) inTurn(h handler) handler {
	return func(r *http.Request) (any, error) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return nil, err
		}
		for {
			weighed := s.backend.State().Index
			try := r.WithContext(context.WithValue(r.Context(), turnKey{}, &weighed))
			try.Body = io.NopCloser(bytes.NewReader(body))
			answer, err := h(try)
			if err == nil || apitypes.AsError(err).Kind != apitypes.Stale || !s.backend.State().Overtakes(weighed) || r.Context().Err() != nil {
				return answer, err
			}
		}
	}
}

// markTurn gives a command the index on which its request was judged. The result is to be called once the
// command has taken effect: further commands of the request are not held up.
func markTurn(ctx context.Context, cmd *state.Command) (done func()) {
	weighed, ok := ctx.Value(turnKey{}).(*uint64)
	if !ok {
		return func() {}
	}
	cmd.Weighed = *weighed
	return func() { *weighed = 0 }
}
