package vmtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/lab/vm"
)

func TestLabRejectsBadOptions(t *testing.T) {
	l := newLab(t)
	for line, message := range map[string]string{
		"up --package lvm2":         "add --vm",
		"up --vm --accel xen":       "tcg .* or kvm",
		"up --vm --memory 1":        "--memory must be",
		"up --vm --local-disk 0":    "--local-disk must be",
		"up --vm --disk /dev/local": "is a private disk",
		"image --package ../x":      "not the name of a Debian package",
		"clock n1":                  "--offset needs a duration",
		"clock n1 --offset soon":    "--offset needs a duration",
		"writer f --interval 0":     "greater than 0",
	} {
		l.expect(64, message, line)
	}
	if _, err := os.Stat("/dev/kvm"); err != nil {
		l.expect(69, "needs /dev/kvm", "up --vm --accel kvm")
	}
	l.env = []string{"PATH=" + t.TempDir(), "HOLDFAST_LAB_CACHE=" + t.TempDir()}
	l.expect(69, "apt-get install qemu-system-x86 e2fsprogs mmdebstrap xz-utils", "up --vm")
}

// TestLabCommands runs the commands that a lab of containers has too.
func TestLabCommands(t *testing.T) {
	l := newLab(t)
	l.expect(0, `^n2 +on +no daemon +10\.77\.0\.12 +10\.77\.1\.12$`, "up --vm --no-cluster --nodes 2 --links 2 --local-disk 32 --disk /dev/vg/a:16 --disk /dev/b:8:none")
	l.step("hardware", testHardware)
	l.step("exec", testExec)
	l.step("terminal", testTerminal)
	l.step("copy", testCopy)
	l.step("network", testNetwork)
	l.step("disk fault of one host", func(l testLab) {
		l.must("disk fails n1 --disk /dev/b")
		l.expect(1, "Input/output error", "exec n1 dd if=/dev/b of=/dev/null iflag=direct count=1")
		l.must("exec n1 dd if=/dev/vg/a of=/dev/null iflag=direct count=1")
		l.must("exec n2 dd if=/dev/b of=/dev/null iflag=direct count=1")
	})
	l.step("power", testPower)
	l.expect(0, "^removed n1, n2, /dev/vg/a, /dev/b$", "down")
}

func testHardware(l testLab) {
	l.expect(0, `\An2\ncgroup2fs\nrunning\neth0 eth1 lo\n33554432\next4\z`, "exec n2 sh -ec", `hostname; stat -fc %T /sys/fs/cgroup; systemctl is-system-running
		echo $(ls /sys/class/net); blockdev --getsize64 /dev/local; blkid -o value -s TYPE /dev/vg/a; test -c /dev/watchdog; modprobe dm_mod`)
	l.shell("n1", "echo shared | dd of=/dev/b conv=fsync; echo private | dd of=/dev/local conv=fsync")
	l.expect(0, `\Ashared\z`, "exec n2 sh -c", `for d in b local; do dd if=/dev/$d iflag=direct count=1 status=none; done | tr -d '\0'`)
}

func testExec(l testLab) {
	l.expect(7, "", "exec n1 sh -c", "exit 7")
	l.expect(127, "not found", "exec n1 no-such-program")
	l.start("exec n1 sh -c", "echo started; exec tail -f /dev/null").awaitOutput("started").signal(os.Interrupt).finish(143, "")

	input := strings.Repeat("a line\x00\xff\n", 200_000)
	for script, want := range map[string]string{"cat": input, "head -c 6": "a line"} {
		var out, errs strings.Builder
		cmd := l.command("exec n1 sh -c", script+"; echo done >&2")
		cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), &out, &errs
		if err := cmd.Run(); err != nil || out.String() != want || errs.String() != "done\n" {
			l.Errorf("%s: %v, %d bytes instead of %d, standard error %q", script, err, out.Len(), len(want), errs.String())
		}
	}
}

func testTerminal(l testLab) {
	cmd := exec.CommandContext(l.Context(), "script", "-qec", "stty rows 33 cols 99; crm lab --name "+l.name+" exec n1", os.DevNull)
	cmd.Stdin = strings.NewReader("echo $(hostname) $(stty size); exit 3\n")
	if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 3 || !strings.Contains(string(out), "n1 33 99") {
		l.Errorf("%v:\n%s", err, out)
	}
}

func testCopy(l testLab) {
	dir, back := filepath.Dir(l.file("note", "text")), l.TempDir()
	l.check(os.Symlink("note", dir+"/link"))
	l.must("copy", dir, "n1:tree")
	l.must("copy n1:tree n2:/etc/")
	l.must("copy n2:/etc/tree", back)
	if text, err := os.ReadFile(back + "/tree/link"); string(text) != "text" {
		l.Errorf("the copy contains %q: %v", text, err)
	}
	l.expect(108, "replace it with -F", "copy n2:/etc/tree", back)
	l.expect(73, "no such file", "copy n1:nothing n2:")
	l.expect(73, "not a directory", "copy n1:tree n2:/nowhere/")
	// Replacing the program must not change the agent, which is a hard link to it.
	l.must("copy", dir+"/note", "n2:/usr/local/bin/crm")
	l.must("exec n2 /usr/local/lib/holdfast-lab/lab-agent version")
}

func testNetwork(l testLab) {
	l.start("exec n1 crm demo-web 10.77.0.11:80").await("the probe gets answers", func() bool {
		return strings.Contains(l.must("probe 10.77.0.11:80 --for 1s"), " gave ")
	})
	l.must("cut n1 --link 0")
	l.expect(0, "did not answer once", "probe 10.77.0.11:80 --for 1s")
	l.expect(1, "", "exec n1 ping -c1 -W1 n2")
	l.must("exec n1 ping -c1 -w60 10.77.1.12")
	l.must("heal")
	l.shell("n1", "ip neighbour flush all; ping -c1 -w60 n2")
}

func testPower(l testLab) {
	session := l.start("exec n2 sh -c", "echo started; tail -f /dev/null").awaitOutput("started")
	l.expect(0, "n2 will stay off after fencing", "fencing stays-off n2")
	l.must("exec n1 /usr/lib/holdfast/fence/fence_hosts -o reboot -n n2 -s /var/lib/hosts/fence.sock")
	session.finish(113, "switched off")
	l.expect(0, "^n2 +off", "status")
	l.expect(113, "n2 is off", "exec n2 true")

	l.try("exec n1 systemctl poweroff") // the machine may be off before the command returns
	l.await("n1 is off", func() bool { return l.machine("n1").State == vm.Off })
}
