package vmtest

import (
	"regexp"
	"strings"
	"testing"
)

// iscsiTarget exports a data disk and an SBD disk from the kernel's target, on all addresses.
const iscsiTarget = `modprobe -a iscsi_target_mod target_core_file
mountpoint -q /sys/kernel/config || mount -t configfs none /sys/kernel/config
cd /sys/kernel/config/target
mkdir -p $(cat dbroot)/pr iscsi/iqn.2001-04.com.example:lab/tpgt_1/np/0.0.0.0:3260
group=$(echo $PWD/iscsi/iqn*/tpgt_1) lun=0
for size in 400 4; do
	disk=$PWD/core/fileio_0/disk$lun
	mkdir -p $disk $group/lun/lun_$lun
	truncate -s ${size}M /var/disk$lun
	echo fd_dev_name=/var/disk$lun,fd_dev_size=$((size << 20)),fd_buffered_io=1 >$disk/control
	echo 1 >$disk/enable
	echo $lun >$disk/wwn/vpd_unit_serial
	ln -s $disk $group/lun/lun_$lun/disk
	for node in n1 n2; do
		mkdir -p $group/acls/iqn.2001-04.com.example:$node/lun_$lun
		ln -s $group/lun/lun_$lun $group/acls/iqn.2001-04.com.example:$node/lun_$lun/disk
	done
	lun=1
done
echo 0 >$group/attrib/authentication
echo 1 >$group/enable`

// iscsiInitiator logs in over both links, now and at each boot.
const iscsiInitiator = `echo InitiatorName=iqn.2001-04.com.example:$(uname -n) >/etc/iscsi/initiatorname.iscsi
cat >/etc/multipath.conf <<END
overrides {
	no_path_retry 4
}
multipaths {
	multipath {
		wwid 360014050000000000000000000000000
		alias data
	}
	multipath {
		wwid 360014051000000000000000000000000
		alias sbd
	}
}
END
printf '%s\n' dm-multipath iscsi_tcp >/etc/modules-load.d/san.conf; modprobe -a dm-multipath iscsi_tcp
for lun in 0 1; do multipath -a 36001405${lun}000000000000000000000000; done
for link in 0 1; do iscsiadm -m node -T iqn.2001-04.com.example:lab -p 10.77.$link.13 -o new; done
iscsiadm -m node -o update -n node.startup -v automatic
systemctl add-wants sysinit.target iscsid open-iscsi multipathd; systemctl start iscsid open-iscsi multipathd; sync`

// TestStorageISCSI runs LVM on two paths to an iSCSI target, which is also the witness. Only the disks fence.
func TestStorageISCSI(t *testing.T) {
	l := newStorageLab(t, "--witness --links 2")
	l.mount = "data_fs"
	l.shell("witness", iscsiTarget)
	l.onBoth(iscsiInitiator)
	l.awaitPaths("n1", 2)
	l.awaitPaths("n2", 2)
	l.makeVolume("/dev/mapper/data", "vg_data", "data", "/srv/data")
	fenceBy := func(l storageLab, block string) {
		l.must("copy", l.file("fence.hcl", block), "n1:/root/lab-power.hcl")
		l.shell("n1", "crm -y -F apply lab-power.hcl")
	}
	l.shell("n1", "crm -y sbd create /dev/mapper/sbd --watchdog 30s")
	sbd := regexp.MustCompile(`(?s)fence "sbd".*?}\n`).FindString(l.template("disks"))
	fenceBy(l, regexp.MustCompile(`, n3\]\n.*`).ReplaceAllString(sbd, "]\ndevices = \"/dev/mapper/sbd\"\nallow_virtual = true"))
	l.must("apply -y", l.file("data.hcl", withWriter(l.template("lvm"), "data")))
	active, passive := l.settle()

	undisturbed := func(name string, fault func(storageLab)) {
		l.step(name, func(l storageLab) {
			writers := len(l.records().Writers)
			fault(l)
			if l.awaitWrites(active); len(l.records().Writers) != writers || l.records().Writers[writers-1].Errors > 0 {
				l.Errorf("the service was interrupted: %+v", l.records())
			}
		})
	}
	undisturbed("each path is lost in turn", func(l storageLab) {
		for _, link := range []string{"0", "1"} {
			l.must("cut --from witness --link", link, active)
			l.awaitPaths(active, 1)
			l.awaitWrites(active)
			l.must("heal")
			l.awaitPaths(active, 2)
		}
	})
	const setSBDPaths = "for path in /sys/block/$(basename $(readlink /dev/mapper/sbd))/slaves/*; do echo $0 >$path/device/state; done"
	undisturbed("the SBD disk is lost", func(l storageLab) {
		l.must("exec "+active+" sh -ec", setSBDPaths, "offline")
		l.await("the daemon has noticed", func() bool {
			return strings.Contains(l.shell(active, "journalctl -n 50 -u holdfast"), "an SBD disk is unavailable")
		})
	})
	l.step("that node loses quorum too", func(l storageLab) {
		boots := l.machine(active).Boots
		l.shell(active, `nft 'table ip cut { chain in { type filter hook input priority 0; iif != lo tcp sport != 3260 drop; meta l4proto udp drop; }
			chain out { type filter hook output priority 0; oif != lo tcp dport != 3260 drop; meta l4proto udp drop; }; }'`)
		if l.awaitWrites(passive); l.machine(active).Boots == boots {
			l.Errorf("%s was not reset", active)
		}
		l.settle()
	})
	l.step("a node whose reservation was preempted cannot write", func(l storageLab) {
		fenceBy(l, "fence \"scsi\" \"keys\" {\ntargets = [n1, n2]\ndevices = \"/dev/mapper/data\"\n}\n")
		active, passive = l.settle()
		writer := len(l.records().Writers) - 1
		// The service on the node keeps running, and systemd must not restart the daemon.
		l.shell(active, "systemctl mask --runtime holdfast; systemctl kill --kill-whom=main --signal=KILL holdfast")
		l.awaitWrites(passive)
		l.await("the old writer gets errors", func() bool { return l.records().Writers[writer].Errors > 0 })
		l.must("records")
	})
}

// awaitPaths waits until a node has a number of working paths to the data disk.
func (l testLab) awaitPaths(node string, count int) {
	l.Helper()
	l.await("the paths of "+node+" have changed", func() bool {
		out, _ := l.try("exec " + node + " dmsetup status data")
		return len(regexp.MustCompile(` 8:\d+ A `).FindAllString(out, -1)) == count
	})
}
