package api

import (
	"context"
	"net/http"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
)

// ShutdownRequest is what is wanted of a stop of the whole cluster.
type ShutdownRequest = apitypes.ShutdownRequest

func (s *Server) shutdownRoutes() []route {
	return []route{{"POST /v1/cluster/stop", access{role: RoleAll}.withDryRun(), s.answer(posted(s, (*ops.Request).Shutdown))}}
}

// Shutdown stops all resources and all daemons, and returns when every member has left.
func (c *Client) Shutdown(ctx context.Context, req ShutdownRequest, dry bool) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "cluster/stop"+dryQuery(dry), req)
}
