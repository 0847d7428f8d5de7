package vmtest

import (
	"strings"
	"testing"
)

// TestStorageNFS keeps one file open and locked on a Linux client throughout.
func TestStorageNFS(t *testing.T) {
	const client = "witness" // a third kernel, which does not stay in the cluster
	l := newStorageLab(t, "--witness --disk /dev/shared:400:none")
	l.mount = "nfs_fs"
	l.shell(client, "systemctl disable --now holdfast-witness")
	l.shell("n1", "crm -y cluster remove "+client)
	l.makeVolume("/dev/shared", "vg_nfs", "export", "/srv/nfs")
	l.Log(l.must("apply -y", l.file("nfs.hcl", l.template("nfs", "ip=10.77.0.101/24", "clients=10.77.0.0/24"))))
	l.shell(client, `mkdir /srv/nfs; mount -t nfs4 10.77.0.101:/ /srv/nfs; touch /srv/nfs/records
		systemd-run --unit writer flock --no-fork /srv/nfs/records crm lab writer /srv/nfs/records`)
	refused := 0
	l.survivesFaults(func(l storageLab, active string) {
		l.shell(active, `grep "WRITE.*:$(stat -c %i /srv/nfs/export/records) " /proc/locks`)
		l.shell(client, "! dmesg | grep 'lost .* locks'")
		writers := l.records().Writers
		if strings.Contains(l.Name(), "failed_disk") { // the server must pass the errors of its disk on
			refused = writers[0].Errors
		}
		if len(writers) != 1 || writers[0].Errors > refused {
			l.Errorf("the client has noticed more than a pause: %+v", writers)
		}
	})
	// A new writer reads all records from the server.
	l.shell(client, "systemctl stop writer; umount /srv/nfs; mount -t nfs4 10.77.0.101:/ /srv/nfs; systemctl start lab-writer@nfs")
	l.awaitWriter(1)
	l.must("records")
}
