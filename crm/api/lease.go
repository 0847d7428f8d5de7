package api

import (
	"context"
	"net/http"
	"net/url"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
)

// WatchdogLease asks whether a node may feed its watchdog.
func (c *Client) WatchdogLease(ctx context.Context, node string) (*apitypes.WatchdogLease, error) {
	return call[apitypes.WatchdogLease](ctx, c, http.MethodGet, "watchdog-lease/"+url.PathEscape(node), nil)
}

func (s *Server) getWatchdogLease(r *http.Request) (any, error) {
	st, fresh := backend.Fresh(r.Context(), s.backend)
	return apitypes.WatchdogLease{Granted: fresh && st.MayFeedWatchdog(r.PathValue("node"))}, nil
}
