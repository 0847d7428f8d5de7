package health

import (
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
)

// StoreFills is the code for the store, or one of its spaces, near its quota.
const StoreFills finding.Code = "store-nearly-full"

// StoreAlarm is the code for etcd's NOSPACE alarm.
const StoreAlarm finding.Code = "store-alarm"

// StoreShareFills is the code for a holder near its share of one of the store's limits.
const StoreShareFills finding.Code = "store-share-nearly-used"

var storeCodes = []finding.Explanation{{
	Code: StoreFills, Meaning: "The coordination store, or one of its spaces, has used 90% of its quota. At the quota, writes that add data are refused.",
	Remedy: "Delete keys with 'crm kv del' or znodes with 'crm zk delete', or raise the quota in the coordination block. Both take effect immediately.",
}, {
	Code: StoreAlarm, Meaning: "The store has refused a write for lack of space, or a client has raised etcd's NOSPACE alarm. The store's /health fails on all nodes.",
	Remedy: "Delete keys or raise the quota, or run 'etcdctl alarm disarm'. A space that reaches its own quota does not raise the alarm.",
}, {
	Code: StoreShareFills, Meaning: "An application has used 90% of its share of the store's bytes, leases, watches, sessions, connections or buffers, or all applications together have used 90% of the limit.",
	Remedy: "Check the named holder for a leak, or raise quota, max-leases or max-watches in the coordination block.",
}}

// describeStore says nothing in a cluster without applications.
func describeStore(b *report.Builder, node backend.Backend) {
	if s := backend.StoreOf(node); s != nil && (s.Store().InUse || s.Err() != nil || b.State.Config.Cluster.Coordination != nil) {
		b.Out.Store = backend.DescribeStore(node)
	}
}

// fillingStore finds the store and its spaces at nine tenths of their quotas.
func fillingStore(b *report.Builder) {
	s := b.Out.Store
	if s == nil || s.Broken != "" {
		return
	}
	fills := func(bytes, quota int64) bool { return quota > 0 && 10*bytes >= 9*quota }
	if fills(s.Bytes, s.Quota) {
		b.Warn(StoreFills, "the store has used %d%% of %s; writes fail when it is full: delete keys, or raise its quota", 100*s.Bytes/s.Quota, bytesize.Text(s.Quota))
	}
	if s.NoSpace {
		b.Warn(StoreAlarm, "the store's NOSPACE alarm is active, so some writes and /health fail: delete keys, raise the quota, or run 'etcdctl alarm disarm'")
	}
	for _, u := range s.Shares {
		if fills(u.Held, u.Allowed) || fills(u.Total, u.Limit) {
			b.Warn(StoreShareFills, "the store is running out of %s for %s: %d of %d are in use", u.Resource, u.Holder, u.Held, u.Allowed)
		}
	}
	for _, space := range s.Spaces {
		if fills(space.Bytes, space.Quota) {
			b.Warn(StoreFills, "the store's space %.40q has used %d%% of %s: delete keys, or raise its quota", space.Prefix, 100*space.Bytes/space.Quota, bytesize.Text(space.Quota))
		}
	}
}
