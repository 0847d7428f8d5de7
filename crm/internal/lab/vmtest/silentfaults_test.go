package vmtest

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// silentFaults leave the server alive. They continue TestNoTemplateFailsSilently for the templates that need a kernel
// of their own. $dir is the mount point.
var silentFaults = []struct{ name, templates, do, undo string }{
	{"frozen", "lvm drbd nfs", "fsfreeze -f $dir", "fsfreeze -u $dir"},
	{"disk full", "lvm drbd nfs", "cd $dir; fallocate -l $(($(df --output=avail . | tail -1) - 4096))K fill; cat /dev/zero >>fill || sync", "rm $dir/fill"},
	{"writes suspended", "drbd", "drbdadm suspend-io mirror", "drbdadm resume-io mirror"},
	{"port filtered", "drbd nfs", "nft 'table ip cut { chain in { type filter hook input priority 0; iif != lo tcp dport {2049, 7789} drop; tcp sport 7789 drop; }; }'", "nft delete table ip cut"},
	{"helper process dead", "nfs", "pkill -KILL -x rpc.mountd; exportfs -f", ""},
	{"disk read-only", "lvm nfs", "xfs_io -xc shutdown $dir", ""},
	{"disk read-only", "drbd", "mount -o remount,abort $dir", ""},
}

// failsNotSilently checks that the health is never OK while the writer has failed for 15 s.
func (l storageLab) failsNotSilently(template, dir string) {
	l.shell("n1", "crm -y fence test n1; crm -y fence test n2")
	for _, fault := range silentFaults {
		if !slices.Contains(strings.Fields(fault.templates), template) {
			continue
		}
		l.step(fault.name, func(l storageLab) {
			active, _ := l.settle()
			var reasons []string
			l.await("the health is OK", func() bool {
				s := l.status(active)
				if len(s.Failures) > 0 {
					l.try("exec " + active + " crm -y -F --no-wait resource cleanup") // the next round repeats it
				} else if !slices.Equal(reasons, s.Reasons) {
					reasons = s.Reasons
					l.Log(reasons)
				}
				return s.Health == api.OK
			})
			l.shell(active, "dir="+dir+"; "+fault.do)
			began, worked, synced, warned := time.Now(), time.Now(), l.records().Synced, false
			for time.Since(began) < 25*time.Second || time.Since(worked) > 5*time.Second && fault.undo == "" && time.Since(began) < hang {
				failing, s := time.Since(worked), l.status(active)
				if now := l.records().Synced; now > synced {
					worked, synced = time.Now(), now
				} else if s.Health == api.OK && failing > 15*time.Second {
					l.Errorf("the health is OK, although the writer has failed for %v", failing)
				}
				if !warned && len(s.Reasons) > 0 {
					warned = true
					l.Logf("after %v: %s", time.Since(began).Round(time.Second), s.Reasons)
				}
			}
			l.shell(active, "dir="+dir+"; "+fault.undo)
		})
	}
	active, _ := l.settle()
	l.shell(active, "crm -y --no-wait resource cleanup")
}
