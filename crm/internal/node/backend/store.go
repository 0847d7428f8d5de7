package backend

import (
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
)

// StoreOf returns the applications' store of a backend, or nil if it has none.
func StoreOf(b Backend) *replica.Service {
	if with, ok := b.(interface{ Store() *replica.Service }); ok {
		return with.Store()
	}
	return nil
}

// DescribeStore has the figures of this node's copy.
func DescribeStore(service *replica.Service) *apitypes.Store {
	s, in := service.Store(), service.Settings()
	out := &apitypes.Store{Revision: s.Revision, Oldest: max(s.Compacted, 1), Keys: s.Len(), Bytes: s.Used(""), Quota: in.Whole().Quota, Sessions: s.SessionCount()}
	service.Watches(func(all *kv.Watches) { out.Watches = all.Len() })
	for _, space := range in.Spaces {
		out.Spaces = append(out.Spaces, apitypes.StoreSpace{Prefix: space.Prefix, Bytes: s.Used(space.Prefix), Quota: space.Quota})
	}
	if err := service.Err(); err != nil {
		out.Broken = status.Convert(err).Message()
	}
	return out
}
