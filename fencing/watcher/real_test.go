package watcher_test

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// TestTheSBDProgramEndsANodeOfOurs uses the program, and so a real disk and clock.
func TestTheSBDProgramEndsANodeOfOurs(t *testing.T) {
	if _, err := exec.LookPath("sbd"); err != nil {
		testenv.Missing(t, "needs the program sbd (Debian: sbd)")
	}
	out, err := exec.Command("losetup", "--find", "--show", format(t, 1, 3*time.Second)[0]).CombinedOutput()
	if err != nil {
		testenv.Missing(t, "needs a loop device: %s", out)
	}
	dev := strings.TrimSpace(string(out))
	defer func() { _ = exec.Command("losetup", "--detach", dev).Run() }()
	m := boot("n3", 7, []string{dev})
	defer m.off()
	d, err := sbd.OpenDisk(dev, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	for watched := false; !watched; { // the test's own time limit ends it
		_, slots, err := d.Slots()
		if err != nil {
			t.Fatal(err)
		}
		watched = len(slots) == 1 && slots[0].Beat.State == sbd.Watched
	}
	sent := time.Now()
	if out, err := exec.Command("sbd", "-d", dev, "message", "n3", "reset").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	// It returns when msgwait is over: by then the message counts as obeyed.
	how, at := m.ended()
	if how != "reset" {
		t.Errorf("ended by %q", how)
	}
	t.Logf("ended %v after the program was started, which took %v", at.Sub(sent), time.Since(sent))
}
