package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/policy"
)

func (s *Server) getAilments(*http.Request) (any, error) {
	return append([]string{}, s.backend.Cluster().Ailments()...), nil
}

// ailmentsLimit is how long all nodes together have to answer.
const ailmentsLimit = 5 * time.Second

// getAllAilments asks every member that is up. A member that does not answer is named; one
// with an older program has nothing to say.
func (s *Server) getAllAilments(r *http.Request) (any, error) {
	ctx, cancel := context.WithTimeout(r.Context(), ailmentsLimit)
	defer cancel()
	members := s.backend.Cluster().Members
	found := make([][]string, len(members))
	var asked sync.WaitGroup
	for i, m := range members {
		if m.Witness || m.State != "up" {
			continue
		}
		asked.Go(func() {
			list, err := s.backend.Ailments(ctx, m.Name)
			if e := (*apitypes.Error)(nil); err != nil && !(errors.As(err, &e) && e.Kind == apitypes.NoSuch) {
				list = []string{fmt.Sprintf("it could not be asked: %v", err)}
			}
			for _, text := range list {
				found[i] = append(found[i], m.Name+": "+text)
			}
		})
	}
	asked.Wait()
	out := []string{}
	for _, list := range found {
		out = append(out, list...)
	}
	for _, p := range health.BrokenPaths(s.backend.State()) {
		out = append(out, p.String())
	}
	for _, p := range policy.OrderLoops(s.backend.State().Config.Policy) {
		out = append(out, p.Text)
	}
	for _, f := range health.OfReach(s.backend.State(), time.Now()) {
		out = append(out, f.Text)
	}
	return append(out, health.DegradedInstances(s.backend.State())...), nil
}

// Ailments is what is wrong with the node that answers (see [Cluster.Ailments]).
func (c *Client) Ailments(ctx context.Context) ([]string, error) { return c.texts(ctx, "ailments") }

// AllAilments is Ailments of all members, each with the member's name, the loops of orders, and the degraded resources.
func (c *Client) AllAilments(ctx context.Context) ([]string, error) {
	return c.texts(ctx, "cluster/ailments")
}

func (c *Client) texts(ctx context.Context, path string) ([]string, error) {
	list, err := call[[]string](ctx, c, http.MethodGet, path, nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}
