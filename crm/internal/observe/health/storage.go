package health

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// The codes of storage.
const (
	StorageLost    finding.Code = "storage-lost"
	MirrorOutdated finding.Code = "mirror-outdated"
	MirrorDegraded finding.Code = "mirror-degraded"
	MirrorFrozen   finding.Code = "mirror-suspended"
	MirrorDiffers  finding.Code = "mirror-differs"
)

var storageCodes = []finding.Explanation{
	{Code: StorageLost, Meaning: "A volume group or file system has failed to start on every node that may run it. The cause is probably in the shared storage.", Remedy: "Check the disk array, its network and the kernel log. The cluster retries after 1 to 16 minutes, or immediately after 'crm resource cleanup'."},
	{Code: MirrorOutdated, Meaning: "A DRBD volume has no primary, because the nodes that run it may lack acknowledged writes.", Remedy: "Bring back the node that has the current data, or end its standby. If its disk is lost, see \"Promoting old data\" on the manual's page about volumes."},
	{Code: MirrorDiffers, Meaning: "Each disk of a DRBD volume may have writes that the other lacks, after a restore, a crash or a split brain. Neither disk was overwritten.", Remedy: "Choose the disk to give up, and put its node into standby. There, run 'drbdadm create-md VOLUME', and end the standby. Then run 'drbdadm adjust VOLUME' on the other node, and 'crm resource cleanup'. After a manual disconnection, the adjustment alone is enough."},
	{Code: MirrorFrozen, Meaning: "DRBD suspends writes until a lost peer is barred from promotion, which needs quorum. In maintenance, one of two nodes does not take over.", Remedy: "Restore the contact, or switch the peer off and run 'crm node confirm-off'. After 'drbdadm suspend-io', run 'drbdadm resume-io'."},
	{Code: MirrorDegraded, Meaning: "One copy of a DRBD volume is not current, so the volume would not survive the loss of the other copy.", Remedy: "An Inconsistent or Outdated disk catches up automatically while it is connected. After a crash, a disk is Unverified until DRBD has compared it with the peer's; /proc/drbd shows the progress. Otherwise repair the replication link or the disk, and run 'drbdadm adjust all' on both nodes."},
}

// lostStorage finds storage that several nodes have failed to start, with no node left to try.
func lostStorage(b *report.Builder) {
	failed := decide.AwaitingRetry(b.Decision.Plan, b.State)
	for _, name := range mapkeys.Sorted(failed) {
		if len(failed[name]) > 1 && (trait.Mount | trait.Volume).Of(state.FindResource(b.Config, name)) {
			nodes := lists.Map(failed[name], func(f decide.FailedStart) string { return f.Node })
			b.Critical(StorageLost, "no node can use the storage of %s: its start failed on %s", name, plain.Few(nodes, 5)).About(name, "")
		}
	}
}

// mirrors finds the copies of DRBD volumes that are not current.
func mirrors(b *report.Builder) {
	for _, v := range drbd.Volumes(b.Config) {
		if self := b.Cluster.Self; !b.Cluster.Quorum {
			if slices.Contains(lookup.PromotedNodes(b.Placed[v.Primitive]), self) && len(lists.Filter(b.Placed[v.Primitive], lookup.Active)) > 1 {
				b.Critical(MirrorFrozen, "%s: if DRBD on %s has lost its peer too, it suspends all writes until quorum returns", v.Primitive, self).About(v.Primitive, self)
			}
			continue
		}
		for _, node := range mapkeys.Sorted(b.State.Nodes) {
			if why := db.RestoredOn(b.State, v.Name, node); why != "" {
				b.Critical(MirrorDiffers, "%s: %s: see 'crm explain %s'", v.Primitive, why, MirrorDiffers).About(v.Primitive, node)
			}
		}
		running := lists.Filter(b.Placed[v.Primitive], lookup.Running)
		served := slices.ContainsFunc(running, func(p policy.Placement) bool {
			return p.Role == policy.RolePromoted || db.MirrorUnfit(b.State, v.Name, p.Node) == ""
		})
		for _, p := range running {
			r := db.ReplicaOn(b.State, v.Name, p.Node)
			switch why, disk := db.MirrorUnfit(b.State, v.Name, p.Node), r.Disk; {
			case r.Connection == drbd.Suspended && p.Role == policy.RolePromoted:
				b.Critical(MirrorFrozen, "%s: DRBD on %s has suspended all writes: see 'crm explain %s'", v.Primitive, p.Node, MirrorFrozen).About(v.Primitive, p.Node)
			case r.Connection == "StandAlone" && len(running) > 1 && !p.Unmanaged:
				b.Critical(MirrorDiffers, "%s: DRBD on %s has stopped connecting, so it may have writes that its peer lacks: see 'crm explain %s'", v.Primitive, p.Node, MirrorDiffers).About(v.Primitive, p.Node)
			case why == "" || disk == "" || db.RestoredOn(b.State, v.Name, p.Node) != "" || disk == drbd.UpToDate && p.Role == policy.RolePromoted:
			case served || p.Unmanaged || awaitsPromotion(b, v.Primitive):
				b.Warn(MirrorDegraded, "%s is not redundant: %s", v.Primitive, why).About(v.Primitive, p.Node)
			default:
				b.Critical(MirrorOutdated, "%s is not promoted, because %s: bring the peer node back online, or see 'crm explain %s'", v.Primitive, why, MirrorOutdated).About(v.Primitive, p.Node)
			}
		}
	}
}
