package backend

import (
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// StoreOf returns the applications' store of a backend, or nil if it has none.
func StoreOf(b Backend) *replica.Service { return ServicesOf(b).Store }

// DescribeStore has the figures of the copy of a backend that has a store.
func DescribeStore(b Backend) *apitypes.Store {
	service := StoreOf(b)
	s, in := service.Store(), service.Settings()
	out := &apitypes.Store{Revision: s.Revision, Oldest: max(s.Compacted, 1), Keys: s.Len(), Leased: s.Leased(), Bytes: s.Bytes(), Quota: in.Whole().Quota, Sessions: s.SessionCount()}
	out.MaxRequestSize, out.NoSpace = in.RequestLimit(), s.Full(in) || len(s.RaisedAlarms()) > 0
	addShare := func(resource string, u share.Usage) {
		if u.Held > 0 {
			out.Shares = append(out.Shares, apitypes.StoreShare{Resource: resource, Holder: u.Holder.String(), Held: u.Held, Allowed: u.Allowed(), Total: u.Total, Limit: u.Limit})
		}
	}
	if in.HasTenants() {
		addShare("bytes", s.QuotaUsage(in))
	}
	addShare("leases", s.LeaseUsage(in))
	service.Watches(func(all *kv.Watches) {
		out.Watches = all.Len()
		addShare("watches", all.Held().Largest(in.WatchLimit()))
	})
	if server := ServicesOf(b).Etcd; server != nil {
		loopback, network, buffers := server.EtcdUsage()
		addShare("loopback-connections", loopback)
		addShare("connections", network)
		addShare("buffer-bytes", buffers)
	}
	addShare("zookeeper-sessions", s.Tree.SessionHolders().Largest(znode.MaxSessions))
	for _, space := range in.Spaces {
		out.Spaces = append(out.Spaces, apitypes.StoreSpace{Prefix: space.Prefix, Bytes: s.Used(space.Prefix), Quota: space.Quota})
	}
	if in.ZooKeeper != nil || s.Tree.Len()+s.Tree.SessionCount() > 0 {
		out.Tree = &apitypes.StoreTree{Zxid: s.Tree.Zxid, Znodes: s.Tree.Len(), Ephemerals: s.Tree.EphemeralCount(), Bytes: s.Tree.Bytes(), Sessions: s.Tree.SessionCount()}
		if serves := ServicesOf(b).ZooKeeper; serves != nil {
			stats := serves.ZooKeeper()
			out.Tree.Connections, out.Tree.Watches = stats.Conns, stats.Watches
			addShare("zookeeper-connections", stats.ConnUsage)
			addShare("zookeeper-watches", stats.WatchUsage)
		}
	}
	if err := service.Err(); err != nil {
		out.Broken = status.Convert(err).Message()
	}
	return out
}
