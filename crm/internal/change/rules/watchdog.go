package rules

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// TwoWatchdogs finds a watchdog device that is added to two nodes without a witness.
var TwoWatchdogs = guard.Rule{
	Code: "two-watchdogs", Level: finding.NeedsForce, On: guard.Apply,
	Meaning: "A watchdog device needs a majority to fence a node. When one of two nodes is lost, the other has none, so the device is not used.",
	Remedy:  "Add a witness or a third node first, or use disks (fence \"sbd\") or a power fence device.",
	Judge: func(c *guard.Case) {
		if added := watchdogDevices(c.To); len(c.Cluster.Members) == 2 && len(added) > 0 && len(watchdogDevices(c.From)) == 0 {
			c.Report(added[0].Name, "", "%s cannot fence one of two nodes, because the other loses quorum: add a witness or a third node", added[0].Name)
		}
	},
}

// WatchdogSharedDisk finds shared storage that comes to depend on a watchdog which can stand still.
var WatchdogSharedDisk = guard.Rule{
	Code: "watchdog-shared-disk", Level: finding.NeedsForce, On: guard.Apply,
	Meaning: "A software or virtual watchdog stands still while its machine is paused. The machine then counts as fenced, but writes again when it resumes, which can destroy a shared file system.",
	Remedy:  "Fence through the hypervisor or with SCSI reservations instead, or accept the risk with -F.",
	Judge: func(c *guard.Case) {
		known := disksAtRisk(c.From)
		for _, disk := range disksAtRisk(c.To) {
			if !slices.Contains(known, disk) {
				c.Report(disk, "", "a paused machine can corrupt the shared storage of %s when it resumes, because a software or virtual watchdog pauses with it", disk)
			}
		}
	},
}

// WatchdogTooShort finds a change after which a lease can lapse while the cluster elects a leader.
var WatchdogTooShort = guard.Rule{
	Code: "watchdog-too-short", Level: finding.Ask, On: guard.Apply,
	Meaning: "A node stops its protected resources after half of the watchdog's timeout without a leader, and replacing a lost leader takes failure-timeout.",
	Remedy:  "Set the device's timeout to at least twice failure-timeout.",
	Judge: func(c *guard.Case) {
		known := shortWatchdogs(c.From)
		for _, name := range shortWatchdogs(c.To) {
			if !slices.Contains(known, name) {
				c.Report(name, "", "the timeout of %s is less than twice failure-timeout, so losing one node can stop services on the others", name)
			}
		}
	},
}

func shortWatchdogs(s *state.State) (names []string) {
	detection := cmp.Or(time.Duration(s.Config.Cluster.FailureTimeoutMS)*time.Millisecond, config.NewFailureTimeout)
	for _, d := range watchdogDevices(s) {
		if (watchdogonly.Device{}).Metadata().Values(d.Params).Time("timeout") < 2*detection {
			names = append(names, d.Name)
		}
	}
	return names
}

func watchdogDevices(s *state.State) []fencing.Device {
	return lists.Filter(fencejob.Devices(s.Config.Policy), func(d fencing.Device) bool { return d.Agent == watchdogonly.Name })
}

// disksAtRisk lists the file systems and volumes of a cluster with such a watchdog. With DRBD, each node has a disk of its own.
func disksAtRisk(s *state.State) (disks []string) {
	if !slices.ContainsFunc(watchdogDevices(s), func(d fencing.Device) bool {
		v := watchdogonly.Device{}.Metadata().Values(d.Params)
		return v.Flag("software") || v.Flag("allow_virtual")
	}) {
		return nil
	}
	view := static.Read(s.Config.Policy)
	state.EachResource(s.Config.Policy, func(r *policy.Resource) {
		agent := static.Agent(r, s.Config.Policy).Type
		if !slices.Contains([]string{"filesystem", "Filesystem", "LVM", "LVM-activate", "Raid1", "mdraid", "ZFS"}, agent) {
			return
		}
		if view.Param(r, "device").May(func(device string) bool { return !strings.HasPrefix(device, "/dev/drbd") }) {
			disks = append(disks, r.ID)
		}
	})
	return disks
}
