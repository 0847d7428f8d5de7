package api

import (
	"context"
	"net/http"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// ShutdownRequest is what is wanted of a stop of the whole cluster.
type ShutdownRequest = apitypes.ShutdownRequest

// Shutdown stops all resources and all daemons, and returns when every member has left.
func (c *Client) Shutdown(ctx context.Context, req ShutdownRequest, dry bool) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "cluster/stop"+dryQuery(dry), req)
}
