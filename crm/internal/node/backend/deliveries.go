package backend

import (
	"context"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// Deliver asks a member, which may be this node, about its files and secrets.
func Deliver(ctx context.Context, b Backend, node string, req apitypes.DeliveryRequest) (*apitypes.DeliveryAnswer, error) {
	with, ok := b.(interface {
		Deliver(context.Context, string, apitypes.DeliveryRequest) (*apitypes.DeliveryAnswer, error)
	})
	if !ok {
		return nil, apitypes.Errorf(apitypes.NoSuch, "this daemon keeps no files and secrets")
	}
	return with.Deliver(ctx, node, req)
}
