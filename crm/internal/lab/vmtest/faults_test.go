package vmtest

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/lab/vm"
)

// TestLabFaults checks the effect of each fault inside a machine.
func TestLabFaults(t *testing.T) {
	l := newLab(t)
	l.must("up --vm --no-cluster --nodes 1")
	l.step("bad input", testBadFaults)
	l.step("pause", testPause)
	l.step("clock", testClock)
	l.step("disk", testDisk)
	l.step("panic and power cut", testPowerCut)
	l.step("watchdog", testWatchdog)
	l.step("snapshot", testSnapshot)
	l.step("reboot", func(l testLab) {
		boots := l.machine("n1").Boots
		l.try("exec n1 systemctl reboot") // the machine may reset before the command returns
		l.await("n1 boots again", func() bool { return l.machine("n1").Boots == boots+1 })
	})
}

func testBadFaults(l testLab) {
	l.expect(105, `no host "n9"`, "panic n9")
	l.expect(113, "the client", "pause client")
	l.expect(113, "n1, which is running", "resume n1")
	l.expect(64, "use fails, hangs or works", "disk burns")
	l.expect(105, `no disk "/dev/x"; available disks: .*/dev/shared`, "disk fails --disk /dev/x")
	l.expect(64, "not a valid snapshot name", "snapshot n1 --as A/B")
	l.expect(105, "has no snapshot", "revert n1")
	l.expect(73, "data that 'crm lab writer' did not write", "exec n1 crm lab writer /etc/hosts")
	out, err := exec.Command("crm", "__complete", "lab", "--name", l.name, "disk", "fails", "--disk", "/dev/").Output()
	if !strings.HasPrefix(string(out), "/dev/local\n/dev/shared\n") {
		l.Errorf("completion of --disk: %v:\n%s", err, out)
	}
}

func testPause(l testLab) {
	boot := l.must("exec n1 cat /proc/sys/kernel/random/boot_id")
	l.must("exec client ping -c1 -w60 n1")
	l.expect(0, "^n1 is paused$", "pause n1")
	l.expect(0, `"state": ?"paused"`, "status -o json")
	l.expect(1, "", "exec client ping -c1 -W1 n1")
	l.expect(113, "crm lab resume n1", "exec n1 true")
	l.expect(0, "^n1 is on$", "resume n1")
	l.expect(0, boot, "exec n1 cat /proc/sys/kernel/random/boot_id")
}

func testClock(l testLab) {
	l.expect(0, "n1 is 24h0m0s ahead", "clock n1 --offset 24h")
	l.checkClock(24 * time.Hour)
	l.expect(0, "n1 is 1h0m0s behind", "clock n1 --offset -1h")
	l.checkClock(-time.Hour)
	l.expect(0, "no clock has an offset", "clock n1 --offset 0")
	l.checkClock(0)
}

func (l testLab) checkClock(want time.Duration) {
	l.Helper()
	seconds, err := strconv.ParseInt(l.must("exec n1 date +%s"), 10, 64)
	l.check(err)
	if got := time.Until(time.Unix(seconds, 0)); (got - want).Abs() > time.Minute {
		l.Errorf("the clock's offset is %v, want %v", got, want)
	}
}

// startHungRead makes the shared disk hang, and returns a command that is waiting for it.
func (l testLab) startHungRead() *background {
	l.expect(0, "^/dev/shared hangs on n1$", "disk hangs n1")
	return l.start("exec n1 dd if=/dev/shared of=/dev/null iflag=direct count=1").await("the read is blocked", func() bool {
		state, _ := l.try("exec n1 ps -C dd -o state=")
		return state == "D" && !strings.HasPrefix(l.must("exec n1 cat /sys/block/sda/inflight"), "0")
	})
}

func testDisk(l testLab) {
	const write = "exec n1 dd if=/dev/zero of=/dev/local oflag=direct count=1"
	l.must("disk fails n1 --disk /dev/local")
	l.expect(0, "^DISK: /dev/local fails on n1$", "status")
	l.expect(1, "Input/output error", write)
	read := l.startHungRead()
	l.expect(113, "cannot be paused", "pause n1")
	l.expect(0, "^all disks work$", "disk works")
	read.finish(0, "1+0 records in")
	l.must(write)
}

// testPowerCut checks that a power cut discards the page cache, and that faults persist across the boot.
func testPowerCut(l testLab) {
	// A global sync would also start background writeback, which could save the second write.
	l.shell("n1", "sysctl vm.dirty_writeback_centisecs=0; echo synced >file; sync file .; echo cached | dd of=file conv=notrunc")
	l.must("clock n1 --offset 48h")
	l.must("disk fails n1")
	l.expect(0, "^n1 is panicked$", "panic n1")
	l.expect(1, "", "exec client ping -c1 -W1 n1")
	l.expect(113, "has panicked", "exec n1 true")
	l.expect(0, "^n1 is off$", "kill n1")
	l.expect(0, "^n1 is on$", "boot n1")
	l.expect(0, "^synced$", "exec n1 cat file")
	l.checkClock(48 * time.Hour)
	l.expect(1, "Input/output error", "exec n1 dd if=/dev/shared of=/dev/null iflag=direct count=1")
	l.must("disk works")
}

// testWatchdog checks that the watchdog resets a machine, even while one of its disks hangs.
func testWatchdog(l testLab) {
	read := l.startHungRead()
	l.try("exec n1 busybox watchdog -F -T 2 -t 1000 /dev/watchdog") // runs until the reset
	read.finish(113, "switched off")
	l.await("n1 has booted after the reset", func() bool {
		m := l.machine("n1")
		return m.WatchdogResets == 1 && m.State == vm.Running
	})
	l.must("disk works")
}

// testSnapshot also checks that the observer notices the records that a revert discards.
func testSnapshot(l testLab) {
	write := func(known int) {
		writer := l.start("exec n1 crm lab writer /var/records")
		l.awaitWriter(known)
		writer.signal(os.Interrupt).finish(0, "")
	}
	mark := func(text string) {
		l.shell("n1", "for f in file /dev/local /dev/shared; do echo "+text+" | dd of=$f conv=fsync; done")
	}
	mark("old")
	write(0)
	l.expect(0, `saved snapshot "first" of n1`, "snapshot n1 --as first")
	mark("new")
	write(1)
	l.expect(0, `"ok": ?true`, "records -o json")
	l.expect(0, "^n1 is on$", "revert n1 --to first")
	l.expect(0, `\Aold\nold\nnew\z`, "exec n1 head -qc4 file /dev/local /dev/shared")
	write(2)
	l.expect(1, "^LOST: "+strconv.Itoa(l.records().Writers[1].Synced)+" synced records$", "records")
}
