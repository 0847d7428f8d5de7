package api

import (
	"context"
	"net/http"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
)

// Figures are series of what the nodes have measured.
func (c *Client) Figures(ctx context.Context, q metrics.Query) (*metrics.Graphs, error) {
	return call[metrics.Graphs](ctx, c, http.MethodGet, "figures?"+q.Encode(), nil)
}

// LatestFigures is the newest measurement of some nodes, or of all.
func (c *Client) LatestFigures(ctx context.Context, nodes ...string) (*metrics.Latest, error) {
	return call[metrics.Latest](ctx, c, http.MethodGet, "figures/latest?"+metrics.Query{Nodes: nodes}.Encode(), nil)
}

func (s *Server) getFigures(r *http.Request) (any, error) {
	q, err := metrics.ParseQuery(r.URL.Query())
	if err != nil {
		return nil, apitypes.Errorf(BadRequest, "%v", err)
	}
	if err := s.knowsNodes(q.Nodes); err != nil {
		return nil, err
	}
	if m := backend.ServicesOf(s.backend).Metrics; m != nil {
		return m.Series(r.Context(), q), nil
	}
	return &metrics.Graphs{Series: []metrics.Series{}}, nil
}

func (s *Server) getLatestFigures(r *http.Request) (any, error) {
	nodes := r.URL.Query()["node"]
	if err := s.knowsNodes(nodes); err != nil {
		return nil, err
	}
	if m := backend.ServicesOf(s.backend).Metrics; m != nil {
		return m.Latest(r.Context(), nodes), nil
	}
	return &metrics.Latest{Nodes: []metrics.Sample{}}, nil
}

func (s *Server) knowsNodes(names []string) error {
	known := backend.KnownNodes(s.backend)
	for _, name := range names {
		if !slices.Contains(known, name) {
			return backend.NoNode(s.backend, name)
		}
	}
	return nil
}
