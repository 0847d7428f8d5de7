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
		return nil, errorf(BadRequest, "an %s has at most %d bytes", keyHeader, longestKey)
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	mark := state.Once{Key: digest(keyOwner(r.Context()), key), Request: digest(r.URL.Path, string(body))}
	if err := s.catchUp(r.Context()); err != nil {
		return nil, err
	}
	if _, done := s.backend.State().DoneWith(mark.Key); !done {
		r = r.WithContext(context.WithValue(r.Context(), onceKey{}, mark))
		r.Body = io.NopCloser(bytes.NewReader(body))
		answer, err := h(r)
		if _, done := s.backend.State().DoneWith(mark.Key); err == nil || !done { // otherwise a repetition has overtaken it
			return answer, err
		}
	}
	st := s.backend.State()
	first, _ := st.DoneWith(mark.Key)
	if first.Request != mark.Request {
		return nil, errorf(BadRequest, "this %s was used for another request, and nothing was done: take a new key for each change", keyHeader)
	}
	return &Change{Index: first.Index, Version: st.Config.Version, Object: first.Object, Text: first.Text + ", by the first request with this key: nothing changes"}, nil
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

// markOnce gives a command the idempotency key of its request. Removals go without it: they are
// idempotent, and one request may make several.
func markOnce(ctx context.Context, cmd *state.Command, object, text string) {
	if mark, ok := ctx.Value(onceKey{}).(state.Once); ok && cmd.ClearRules == nil && cmd.EndMove == nil {
		mark.Object, mark.Text = object, text
		cmd.Once = &mark
	}
}
