package vmtest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// makeVolume follows the instructions at the top of the templates.
func (l testLab) makeVolume(disk, group, volume, directory string, before ...string) {
	l.onBoth(`sed -i 's/# system_id_source = "none"/system_id_source = "uname"/' /etc/lvm/lvm.conf; mkdir ` + directory + "; sync")
	l.shell("n1", fmt.Sprintf(`vgcreate --setautoactivation n %[2]s %[1]s
		%[4]s
		lvcreate --name %[3]s --extents 100%%FREE %[2]s
		mkfs.xfs /dev/%[2]s/%[3]s; vgchange --activate n %[2]s`, disk, group, volume, strings.Join(before, "\n")))
}

func TestStorageLVM(t *testing.T) {
	l := newStorageLab(t, "--disk /dev/shared:400:none")
	l.mount = "data_fs"
	l.makeVolume("/dev/shared", "vg_data", "data", "/srv/data")
	l.must("apply -y", l.file("data.hcl", withWriter(l.documentedTemplate("volumes.md", "lvm"), "data")))
	if out, _ := l.try("exec n1 crm doctor"); strings.Contains(out, "validation-failed") {
		t.Errorf("the passive node is expected to lack the device:\n%s", out)
	}
	l.failsNotSilently("lvm", "/srv/data")
	l.step("XFS shuts down", func(l storageLab) { l.recoversDeadFileSystem("/srv/data") })
	l.survivesFaults(nil)
	l.step("the storage is gone on both nodes", func(l storageLab) {
		active, passive := l.settle()
		boots := l.machine(active).Boots + l.machine(passive).Boots
		l.must("disk fails n1 n2")
		l.awaitStatus(passive, "no node can use the storage of data_vg")
		l.must("disk works")
		l.settle()
		if fenced := l.machine(active).Boots + l.machine(passive).Boots - boots; fenced > 1 {
			l.Errorf("%d fencings", fenced)
		}
	})
}

// recoversDeadFileSystem fails the shared disk just long enough for the kernel to give up the file system, in which
// a forgotten process has its current directory.
func (l storageLab) recoversDeadFileSystem(dir string) {
	active, _ := l.settle()
	boots, writers := l.machine(active).Boots, len(l.records().Writers)
	l.shell(active, fmt.Sprintf(`systemd-run sh -c 'cd %[1]s; exec sleep infinity'
		state=/sys/block/$(basename $(readlink /dev/shared))/device/state
		echo offline >$state; while chmod 644 %[1]s/records; do sync %[1]s/records || :; done; echo running >$state`, dir))
	began := time.Now()
	l.awaitStatus(active, " of "+l.mount+" failed") // the monitor, or a restart while the disk was still offline
	testenv.Within(l, "noticing the dead file system", time.Since(began), 40*time.Second)
	l.awaitWriter(writers)
	if l.settle(); l.machine(active).Boots != boots {
		l.Errorf("%s was fenced", active)
	}
	l.shell(active, "crm -y resource cleanup")
}
