package sbd

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// loop is a block device, which the sbd program insists on.
func loop(t *testing.T) string {
	t.Helper()
	if _, err := exec.LookPath("sbd"); err != nil {
		testenv.Missing(t, "needs the program sbd (Debian: sbd)")
	}
	file := filepath.Join(t.TempDir(), "disk")
	if err := os.WriteFile(file, make([]byte, 4<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command("losetup", "--find", "--show", file).CombinedOutput()
	if err != nil {
		testenv.Missing(t, "needs a loop device: %s", out)
	}
	dev := strings.TrimSpace(string(out))
	t.Cleanup(func() {
		if out, err := exec.Command("losetup", "--detach", dev).CombinedOutput(); err != nil {
			t.Errorf("losetup: %s", out)
		}
	})
	return dev
}

func program(t *testing.T, dev string, args ...string) string {
	t.Helper()
	out, err := exec.Command("sbd", append([]string{"-d", dev}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("sbd %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

func TestTheSBDProgramAgreesAboutTheSlots(t *testing.T) {
	dev := loop(t)
	d, err := OpenDisk(dev, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()

	h := DefaultHeader()
	h.Allocate, h.MessageWait = time.Second, time.Second // the program waits that long
	if err := d.Initialize(h); err != nil {
		t.Fatal(err)
	}
	if out := program(t, dev, "dump"); !strings.Contains(out, "Timeout (msgwait)  : 1\n") {
		t.Errorf("it reads our header as\n%s", out)
	}
	program(t, dev, "allocate", "n1")
	for kind := Clear; kind <= Crashdump; kind++ {
		if err := d.Send("n1", Message{Kind: kind, From: "us"}); err != nil {
			t.Fatal(err)
		}
		if got, want := program(t, dev, "list"), "0\tn1\t"+kind.String()+"\tus\n"; got != want {
			t.Errorf("it reads our message as %q, want %q", got, want)
		}
	}
	program(t, dev, "-n", "them", "message", "n1", "reset")
	if _, slots, err := d.Slots(); err != nil || len(slots) != 1 || slots[0].Message != (Message{Kind: Reset, From: "them"}) {
		t.Errorf("we read its message as %+v, %v", slots, err)
	}

	// A node of ours is watched by the same slots.
	own := NewOwnSlot(dev, "n2", 7, time.Minute)
	defer own.Close()
	if _, err := own.Look(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := own.Say(Watched, 5*time.Second); err != nil {
		t.Fatal(err)
	}
	program(t, dev, "allocate", "n2")
	program(t, dev, "-n", "them", "message", "n2", "off")
	if sight, err := own.Look(t.Context()); err != nil || sight.Message != (Message{Kind: Off, From: "them"}) || sight.Said != Watched {
		t.Errorf("its message for our node is %+v, %v", sight, err)
	}
	if err := d.Send("n2", Message{Kind: Reset, From: "us", Boot: 7}); err != nil {
		t.Fatal(err)
	}
	if got, want := program(t, dev, "list"), "0\tn1\treset\tthem\n1\tn2\treset\tus\n"; got != want {
		t.Errorf("it reads slots with our beats as %q, want %q", got, want)
	}

	program(t, dev, "-1", "7", "-4", "20", "create")
	if h, slots, err := d.Slots(); err != nil || len(slots) != 0 || h.Watchdog != 7*time.Second || h.MessageWait != 20*time.Second {
		t.Errorf("we read its header as %+v, with %d slots, %v", h, len(slots), err)
	}
}
