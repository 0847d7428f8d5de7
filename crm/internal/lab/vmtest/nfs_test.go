package vmtest

import (
	"strings"
	"testing"
	"time"
)

// While the disk fails, the server must pass its errors on, so every write may fail until the address is stopped.
// With the settings of the nfs template, the monitor (every 5 s) sees the fault, tolerates it for its timeout (40 s),
// and reports it in its next run. The address is then stopped first, within the default timeout (20 s).
const (
	failingDiskIsServed = (5 + 40 + 5 + 20) * time.Second
	writerInterval      = 200 * time.Millisecond
	maxRefusedWrites    = int(failingDiskIsServed / writerInterval)
)

// TestStorageNFS keeps one file open and locked on a Linux client throughout.
func TestStorageNFS(t *testing.T) {
	const client = "witness" // a third kernel, which does not stay in the cluster
	l := newStorageLab(t, "--witness --disk /dev/shared:400:none")
	l.mount = "nfs_fs"
	l.shell(client, "systemctl disable --now holdfast-witness")
	l.shell("n1", "crm -y cluster remove "+client)
	l.makeVolume("/dev/shared", "vg_nfs", "export", "/srv/nfs /srv/nfs-state", "lvcreate --name state --size 32M vg_nfs", "mkfs.ext4 /dev/vg_nfs/state")
	text := strings.Replace(l.documentedTemplate("nfs.md", "nfs", "192.0.2.7", "10.77.0.101", "192.0.2.0", "10.77.0.0"), `no_subtree_check)\n`, `no_subtree_check)\n/srv/nfs/export/deleted *(ro)\n`, 1)
	l.Log(l.must("apply -y", l.file("nfs.hcl", text)))
	l.expect(78, "snyc", "apply -y", l.file("nfs.hcl", strings.Replace(text, "rw,sync", "rw,snyc", 1)))
	l.shell(client, `mkdir /srv/nfs; mount -t nfs4 10.77.0.101:/ /srv/nfs; touch /srv/nfs/records
		systemd-run --unit writer flock --no-fork /srv/nfs/records crm lab writer /srv/nfs/records --interval `+writerInterval.String())
	errorsBefore := 0
	l.survivesFaults(func(l storageLab, active string) {
		l.shell(active, `grep "WRITE.*:$(stat -c %i /srv/nfs/export/records) " /proc/locks`)
		l.shell(client, "! dmesg | grep 'lost .* locks'")
		writers := l.records().Writers
		allowed := 0
		if strings.Contains(l.Name(), "failed_disk") {
			allowed = maxRefusedWrites
		}
		if len(writers) != 1 || writers[0].Errors-errorsBefore > allowed {
			l.Errorf("want one writer with at most %d errors after the earlier %d, got %+v", allowed, errorsBefore, writers)
		}
		errorsBefore = writers[0].Errors
	})
	l.step("a move with a full export keeps the lock", func(l storageLab) {
		active, passive := l.settle()
		l.shell(active, `cd /srv/nfs; fallocate -n -l 1M export/records; fallocate -l $(($(df --output=avail . | tail -1) - 4096))K large
			dd if=/dev/zero of=rest bs=4k || sync`)
		l.awaitStatus(active, "/srv/nfs is full")
		l.shell(active, "crm -y node standby "+active)
		l.shell(passive, "rm /srv/nfs/large /srv/nfs/rest")
		l.awaitWrites(passive)
		l.shell(passive, `grep "WRITE.*:$(stat -c %i /srv/nfs/export/records) " /proc/locks`)
	})
	l.failsNotSilently("nfs", "/srv/nfs")
	// A new writer reads all records from the server.
	l.shell(client, "systemctl stop writer; umount /srv/nfs; mount -t nfs4 10.77.0.101:/ /srv/nfs; systemctl start lab-writer@nfs")
	l.awaitWriter(1)
	l.must("records")
}
