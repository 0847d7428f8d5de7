package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/access/refusals"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// auditor is a backend that keeps refusals on its disk, and can ask another member for its own.
type auditor interface {
	RefusalsFile() string
	Refusals(ctx context.Context, node string) ([]apitypes.Refusal, error)
}

func openRefusals(b backend.Backend, log hclog.Logger) *refusals.Book {
	if a, ok := b.(auditor); ok {
		return refusals.Open(a.RefusalsFile(), log)
	}
	return refusals.Open("", log)
}

// Refused puts a try into this node's audit, and into its log. It may be called at any rate.
func (s *service) Refused(who, what, why string) {
	s.refusals.Note(apitypes.Refusal{At: time.Now(), Node: s.self, Who: who, What: what, Why: why})
}

// noteSession puts a link or token into this node's audit.
func (s *Server) noteSession(ctx context.Context, kind string, made *apitypes.SignIn, has apitypes.Rights) {
	what := fmt.Sprintf("made a %s for %s with the role %s, until %s", kind, made.Name, made.Role, made.Expires.UTC().Format(lookup.TimeFormat))
	if len(has.Resources) > 0 {
		what += "; it may operate " + strings.Join(has.Resources, ", ")
	}
	if len(has.Verbs) > 0 {
		what += "; it may run " + strings.Join(mapkeys.Sorted(has.Verbs), ", ")
	}
	s.refusals.Note(apitypes.Refusal{At: time.Now(), Node: s.self, Who: author(ctx), What: what, Granted: true})
}

// noteFailure records a request that lacked a right, and a change that was not accepted.
func (s *service) noteFailure(r *http.Request, e *apitypes.Error) {
	path := strings.TrimPrefix(r.URL.Path, "/v1/")
	why, _, _ := strings.Cut(e.Message, ". Root, or anybody")
	switch {
	case e.Kind == apitypes.Privilege:
	case r.Method == http.MethodGet, r.Pattern == "/", dryRun(r), asksOnly(path), path == "attribute": // agents set attributes all day
		return
	case e.Kind == apitypes.Unknown, e.Kind == apitypes.Timeout: // it may have been carried out
		return
	case !strings.HasPrefix(path, "nodes/") && !strings.HasPrefix(path, "resources/"):
		why = "failed: " + string(e.Kind) // the message may quote a password, and all who may look read the audit
	}
	s.Refused(author(r.Context()), r.Method+" "+r.URL.Path, why)
}

func (s *Server) getRefusals(*http.Request) (any, error) { return s.refusals.All(), nil }

// getAllRefusals asks every member but the witnesses, and names those that do not answer.
func (s *Server) getAllRefusals(r *http.Request) (any, error) {
	ctx, cancel := context.WithTimeout(r.Context(), ailmentsLimit)
	defer cancel()
	out := &apitypes.Refusals{Refusals: s.refusals.All(), Missing: map[string]string{}}
	others, ok := s.backend.(auditor)
	var mu sync.Mutex
	var asked sync.WaitGroup
	for _, m := range s.backend.Cluster().Members {
		if !ok || m.Witness || m.Name == s.self {
			continue
		}
		asked.Go(func() {
			list, err := others.Refusals(ctx, m.Name)
			mu.Lock()
			defer mu.Unlock()
			if out.Refusals = append(out.Refusals, list...); err != nil {
				out.Missing[m.Name] = whySilent(err)
			}
		})
	}
	asked.Wait()
	slices.SortStableFunc(out.Refusals, func(a, b apitypes.Refusal) int { return a.At.Compare(b.At) })
	out.Sessions = slices.DeleteFunc(slices.Clone(out.Refusals), func(r apitypes.Refusal) bool { return !r.Granted })
	out.Refusals = slices.DeleteFunc(out.Refusals, func(r apitypes.Refusal) bool { return r.Granted })
	return out, nil
}

// Refusals are those of the node behind the client.
func (c *Client) Refusals(ctx context.Context) ([]apitypes.Refusal, error) {
	list, err := call[[]apitypes.Refusal](ctx, c, http.MethodGet, "refusals", nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// AllRefusals are those of all members.
func (c *Client) AllRefusals(ctx context.Context) (*apitypes.Refusals, error) {
	return call[apitypes.Refusals](ctx, c, http.MethodGet, "cluster/refusals", nil)
}
