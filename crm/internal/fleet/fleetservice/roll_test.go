package fleetservice

import (
	"cmp"
	"os/exec"
	"strings"
	"testing"
)

func TestNeedsReboot(t *testing.T) {
	// The machine booted kernel 6.1.0-9 after all files were written, and has no needs-restarting.
	const machine = `mkdir -p boot run/systemd proc; echo btime 99999999999 >proc/stat; touch boot/vmlinuz-6.1.0-9
uname() { echo 6.1.0-9; }; command() { false; }
`
	script := strings.NewReplacer("/run/", "run/", "/boot/", "boot/", "/proc/", "proc/").Replace(needsReboot)
	for change, want := range map[string]int{
		"":                                       0,
		"touch boot/vmlinuz-6.1.0-8":             0,
		"touch boot/vmlinuz-6.1.0-10":            1,
		"echo btime 1 >proc/stat":                1,
		"touch run/reboot-required":              1,
		"rm boot/*":                              2,
		"rm boot/*; touch run/systemd/container": 0,
	} {
		sh := exec.CommandContext(t.Context(), "sh", "-c", machine+change+"\n"+script)
		sh.Dir = t.TempDir()
		if out, err := sh.CombinedOutput(); sh.ProcessState.ExitCode() != want {
			t.Errorf("%s: got %v, want exit code %d: %s", cmp.Or(change, "no change"), err, want, out)
		}
	}
}
