package vmtest

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd/restore"
)

// drbdRecord reads the record that a node has stored.
func (l storageLab) drbdRecord(node string) (r restore.Record) {
	if err := json.Unmarshal([]byte(l.shell(node, "cat /var/lib/holdfast/drbd.json")), &r); err != nil {
		l.Fatal(err)
	}
	return r
}

// drbdRestores set a disk back to the time before a write, and return its node.
var drbdRestores = []struct {
	name string
	do   func(l storageLab, primary, secondary string, write func()) string
}{
	{"the secondary is reverted", func(l storageLab, _, secondary string, write func()) string {
		l.must("snapshot", secondary)
		write()
		l.revert(secondary)
		return secondary
	}},
	{"the primary is reverted", func(l storageLab, primary, _ string, write func()) string {
		l.must("snapshot", primary)
		write()
		l.revert(primary)
		return primary
	}},
	{"the primary is reverted while both nodes are off", func(l storageLab, primary, secondary string, write func()) string {
		l.must("snapshot", primary)
		count := l.drbdRecord(primary).Count
		write()
		// When both nodes crash, only the counter shows which disk is older.
		l.await("the secondary knows a later count", func() bool { return l.drbdRecord(secondary).Seen[primary] > count })
		l.must("kill n1 n2")
		booting := l.start("boot", secondary)
		l.revert(primary)
		booting.finish(0, "")
		return primary
	}},
	{"only the secondary's disk is restored", func(l storageLab, _, secondary string, write func()) string {
		l.shell(secondary, "dd if=/dev/local of=/run/copy bs=1M iflag=direct")
		write()
		l.shell(secondary, "crm -y node standby "+secondary+"; dd if=/run/copy of=/dev/local bs=1M oflag=direct; rm /run/copy")
		return secondary
	}},
	{"only the disk of a crashed secondary is restored", func(l storageLab, primary, secondary string, write func()) string {
		l.shell(secondary, "dd if=/dev/local of=/run/copy bs=1M count=31 iflag=direct") // the metadata at the end is in use
		write()
		l.shell(secondary, "dd if=/run/copy of=/dev/local bs=1M oflag=direct")
		l.crash("kill", secondary, primary)
		return secondary
	}},
	{"the disk of a crashed primary is restored before a failover", func(l storageLab, primary, _ string, write func()) string {
		l.shell(primary, "dd if=/dev/local of=/run/copy bs=1M count=31 iflag=direct")
		write()
		l.must("fencing refuses", primary)
		l.shell(primary, "drbdadm suspend-io mirror; dd if=/run/copy of=/dev/local bs=1M oflag=direct")
		l.must("kill", primary)
		l.must("boot", primary)
		l.settle()
		l.must("fencing works")
		return primary
	}},
}

func TestStorageDRBD(t *testing.T) {
	l := newStorageLab(t, "--local-disk 32")
	l.mount, l.disk, l.repair = "mirror_fs", "/dev/local", "drbdadm adjust mirror"
	text := withWriter(l.documentedTemplate("volumes.md", "drbd", "/dev/sdb", "/dev/local"), "mirror")
	l.shell("n1", "crm -y maintenance on")
	l.Log(l.must("apply -y", l.file("mirror.hcl", text)))
	l.shell("n1", `crm -y run --on n1,n2 'drbdadm create-md mirror && drbdadm up mirror'
		drbdadm primary --force mirror; mkfs.ext4 /dev/drbd0; crm -y maintenance off`)
	l.survivesFaults(nil)

	l.step("the resource file is validated and rolled out", func(l storageLab) {
		l.expect(78, "c-min-rat", "apply -y", l.file("mirror.hcl", strings.Replace(text, "c-min-rate 10M", "c-min-rat 20M", 1)))
		l.expect(0, "rollout on n", "apply -y", l.file("mirror.hcl", strings.Replace(text, "c-min-rate 10M", "c-min-rate 20M", 1)))
		l.onBoth("drbdsetup show mirror | grep 'c-min-rate.*20480k'")
	})
	l.failsNotSilently("drbd", "/srv/mirror")
	l.step("suspended writes are reported", func(l storageLab) {
		primary, secondary := l.settle()
		l.shell(primary, "drbdadm suspend-io mirror")
		l.awaitStatus(secondary, "DRBD on "+primary+" has suspended all writes")
		l.shell(primary, "drbdadm resume-io mirror")
		l.expect(0, "DRBD suspends all writes", "exec "+primary+" crm -y maintenance on")
		l.must("cut", secondary)
		l.awaitStatus(primary, "it suspends all writes until quorum returns")
		l.must("heal")
		l.awaitWrites(primary)
		l.await("quorum is back", func() bool { return l.status(primary).Cluster.Quorum })
		l.shell(primary, "crm -y maintenance off")
	})
	for _, c := range drbdRestores {
		l.step(c.name, func(l storageLab) {
			primary, secondary := l.settle()
			var sums string
			restored := c.do(l, primary, secondary, func() {
				l.shell(primary, "cd /srv/mirror; f=$(mktemp -p .); head -c 1M /dev/urandom >$f; md5sum $f >>sums; sync")
				sums = l.must("exec " + primary + " cat /srv/mirror/sums")
			})
			if active, _ := l.settle(); active != restored {
				l.shell(active, "crm -y --no-wait node standby "+active)
				l.awaitWrites(restored)
			}
			l.shell(restored, "cd /srv/mirror; md5sum -c sums; fsfreeze -f .; e2fsck -fn /dev/drbd0 || failed=1; fsfreeze -u .; [ -z \"$failed\" ]")
			if got := l.must("exec " + restored + " cat /srv/mirror/sums"); got != sums {
				l.Errorf("the files are\n%s\nwant\n%s", got, sums)
			}
		})
	}
	l.step("a split brain waits for the operator", func(l storageLab) {
		primary, other := l.settle()
		l.shell(other, "drbdadm disconnect mirror; drbdadm primary --force mirror; dd if=/dev/zero of=/dev/drbd0 count=8 conv=fsync; drbdadm secondary mirror; drbdadm connect mirror")
		l.awaitStatus(primary, "has stopped connecting")
		l.shell(other, "crm -y -F node standby "+other+"; drbdadm -- --force create-md mirror; crm -y --no-wait node online "+other)
		l.shell(primary, "drbdadm adjust mirror")
		l.settle()
	})
	l.step("the replication link is cut, then the primary dies", func(l storageLab) {
		primary, stale := l.settle()
		l.shell(primary, `nft 'table ip cut { chain in { type filter hook input priority 0; tcp sport 7789 drop; tcp dport 7789 drop; }; }'`)
		l.awaitStatus(stale, "mirror is not redundant: "+stale+" may lack writes")
		l.awaitWrites(primary)
		if out, code := l.try("exec "+stale+" crm -y node standby", primary); code == 0 || !strings.Contains(out, "no-primary-left") {
			l.Fatalf("standby of the only current copy: exit code %d, %s", code, out)
		}
		writers := len(l.records().Writers)
		l.must("fencing stays-off", primary)
		l.must("kill", primary)
		l.awaitStatus(stale, "mirror is not promoted, because "+stale+" may lack writes that "+primary+" made while disconnected")
		if s := l.status(stale); len(s.Failures)+len(s.Problems) > 0 { // DRBD would refuse a promotion too, but none may be tried
			l.Errorf("failures %+v, problems %+v", s.Failures, s.Problems)
		}
		l.Log(l.must("exec "+stale+" sh -c", "crm status; true"))
		l.shell(stale, "/run/holdfast/bin/stonith_admin --fence "+primary)
		l.expect(0, "^Secondary", "exec "+stale+" drbdadm role mirror")
		l.must("fencing works")
		l.must("boot", primary)
		if host := l.awaitWriter(writers); host != primary {
			l.Errorf("%s was promoted", host)
		}
	})
	l.step("the stonith_admin handler", func(l storageLab) {
		active, passive := l.settle()
		l.must("apply -y", l.file("mirror.hcl", strings.Replace(text, "crm-fence-peer.sh", "stonith_admin-fence-peer.sh", 1)))
		fencings := len(l.status(passive).FenceLog)
		l.shell(active, "crm -y --no-wait node standby "+active)
		l.awaitWrites(passive)
		if len(l.status(passive).FenceLog) != fencings {
			l.Fatal("the standby has fenced a node")
		}
		active, passive = l.settle()
		l.crash("kill", passive, active)
		l.settle()
	})
}
