package api

import (
	"context"
	"net/http"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// AddressRequest changes the addresses of members.
type AddressRequest = apitypes.AddressRequest

// SetAddresses changes addresses or links, and returns when the old addresses are no longer used.
func (c *Client) SetAddresses(ctx context.Context, req AddressRequest, dry bool) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "cluster/addresses"+dryQuery(dry), req)
}
