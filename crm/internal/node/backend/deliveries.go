package backend

import (
	"context"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// Deliver asks a member, which may be this node, about its files and secrets.
func Deliver(ctx context.Context, b Backend, node string, req apitypes.DeliveryRequest) (*apitypes.DeliveryAnswer, error) {
	files := ServicesOf(b).Files
	if files == nil {
		return nil, apitypes.Errorf(apitypes.NoSuch, "this daemon does not manage files or secrets")
	}
	return files.Deliver(ctx, node, req)
}
