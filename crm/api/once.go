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
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// keyHeader names a request, so that a repetition of it does nothing.
const keyHeader = "Idempotency-Key"

const longestKey = 255

// once lets a handler's change take effect at most once for each idempotency key, whichever nodes the
// request and its repetitions reach. The key goes into the log with the change.
func (s *Server) once(h handler) handler {
	return func(r *http.Request) (any, error) { return s.answerOnce(r, h) }
}

func (s *Server) answerOnce(r *http.Request, h handler) (any, error) {
	key := r.Header.Get(keyHeader)
	if key == "" || dryRun(r) {
		return h(r)
	}
	if len(key) > longestKey {
		return nil, apitypes.Errorf(BadRequest, "an %s must not exceed %d bytes", keyHeader, longestKey)
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	mark := state.Once{Key: digest(keyOwner(r.Context()), key), Request: digest(r.URL.Path, string(body))}
	var answer any
	first, err := s.ops.UnlessDone(r.Context(), mark, func(ctx context.Context) (err error) {
		r = r.WithContext(ctx)
		r.Body = io.NopCloser(bytes.NewReader(body))
		answer, err = h(r)
		return err
	})
	if first == nil {
		return answer, err
	}
	first.Text += " (already done by an earlier request with this key): nothing changes"
	return first, nil
}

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
func (s *Server) Confirm(ctx context.Context, c Confirmation, idempotent bool, act func(context.Context) error) (first *Change, err error) {
	mark := state.Once{Key: digest("(confirmation)", c.Key), Request: digest("", c.Request)}
	if keyed := (state.Command{Once: &mark}); keyed.TooNew(s.backend.Cluster().Format) != nil {
		if !idempotent {
			return nil, apitypes.Errorf(NotApplicable, "dashboard actions are disabled until all nodes are upgraded, because an action could run twice: use the command line")
		}
		return nil, act(ctx)
	}
	return s.ops.UnlessDone(ctx, mark, func(ctx context.Context) error {
		if !s.backend.State().RemembersSince(c.Index) {
			return ops.ErrForgotten
		}
		return act(ctx)
	})
}

// keyOwner is whose keys a request uses. It is the same on all nodes, unlike the author, and
// for a certificate and the tokens made with it.
func keyOwner(ctx context.Context) string {
	p, _ := PersonOf(ctx)
	if c := CredentialOf(ctx); c.Certificate != "" {
		return c.Who + " (certificate)"
	}
	return cmp.Or(p.User, p.Name)
}

func digest(first, second string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q%q", first, second))
	return hex.EncodeToString(sum[:16])
}
