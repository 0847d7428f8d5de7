package api

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// keyHeader names a request, so that a repetition of it does nothing.
const keyHeader = "Idempotency-Key"

const longestKey = 255

type onceKey struct{}

// once lets a handler's change take effect at most once for each idempotency key, whichever nodes the
// request and its repetitions reach. The key goes into the log with the change.
func (s *Server) once(r *http.Request, h handler) (any, error) {
	key := r.Header.Get(keyHeader)
	if key == "" || dryRun(r) {
		return h(r)
	}
	if len(key) > longestKey {
		return nil, apitypes.Errorf(apitypes.BadRequest, "an %s has at most %d bytes", keyHeader, longestKey)
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	mark := state.Once{Key: digest(keyOwner(r.Context()), key), Request: digest(r.URL.Path, string(body))}
	var answer any
	first, err := s.unlessDone(r.Context(), mark, func(ctx context.Context) (err error) {
		r = r.WithContext(ctx)
		r.Body = io.NopCloser(bytes.NewReader(body))
		answer, err = h(r)
		return err
	})
	if first == nil {
		return answer, err
	}
	first.Text += ", by the first request with this key: nothing changes"
	return first, nil
}

// unlessDone calls act with a context that marks its change. If a change with that mark was made
// before, or overtakes this one, it returns that change instead.
func (s *Server) unlessDone(ctx context.Context, mark state.Once, act func(context.Context) error) (*apitypes.Change, error) {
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
		return nil, cmp.Or(err, error(errForgotten))
	case first.Request != mark.Request:
		return nil, apitypes.Errorf(apitypes.BadRequest, "this %s was used for another request, and nothing was done: take a new key for each change", keyHeader)
	default:
		return &apitypes.Change{Index: first.Index, Version: st.Config.Version, Object: first.Object, Text: first.Text}, nil
	}
}

var errForgotten = apitypes.Errorf(apitypes.Gone, "the cluster no longer knows whether this was carried out, so it is not done now: look at the timeline, and open the plan again if it is still to be done")

// Confirmation is a person's consent to one change, given on a page of the dashboard.
type Confirmation struct {
	Key     string // random; it counts for all people, because a form may outlive its session
	Index   uint64 // of a state from before the key was made
	Request string // what was confirmed
}

// Confirm calls act, which makes one change through [Server.InProcess] with the context that it is
// given. If the confirmation has made its change already, on any node, Confirm returns that change
// and nothing more is done. While members with an older program keep the log from carrying keys, it
// refuses what is not idempotent by itself.
func (s *Server) Confirm(ctx context.Context, c Confirmation, idempotent bool, act func(context.Context) error) (first *apitypes.Change, err error) {
	mark := state.Once{Key: digest("(confirmation)", c.Key), Request: digest("", c.Request)}
	if keyed := (state.Command{Once: &mark}); keyed.TooNew(s.backend.Cluster().Format) != nil {
		if !idempotent {
			return nil, apitypes.Errorf(apitypes.NotApplicable, "until all nodes are upgraded, the cluster can not make sure that a page does this only once: use the shell")
		}
		return nil, act(ctx)
	}
	return s.unlessDone(ctx, mark, func(ctx context.Context) error {
		if !s.backend.State().RemembersSince(c.Index) {
			return errForgotten
		}
		return act(ctx)
	})
}

// keyOwner is whose keys a request uses. It is the same on all nodes, unlike the author, and
// for a certificate and the tokens made with it.
func keyOwner(ctx context.Context) string {
	p, _ := PersonOf(ctx)
	if c := credentialOf(ctx); c.Certificate != "" {
		return c.Who + " (certificate)"
	}
	return cmp.Or(p.User, p.Name)
}

func digest(first, second string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q%q", first, second))
	return hex.EncodeToString(sum[:16])
}

// markOnce gives a command the idempotency key of its request.
func markOnce(ctx context.Context, cmd *state.Command, object, text string) {
	if mark, ok := ctx.Value(onceKey{}).(state.Once); ok {
		mark.Object, mark.Text = object, text
		cmd.Once = &mark
	}
}

// withoutKey is for the earlier commands of a request that makes several. Only the last one
// carries the key, so a repetition finishes a request that broke off.
func withoutKey(r *http.Request) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), onceKey{}, nil))
}
