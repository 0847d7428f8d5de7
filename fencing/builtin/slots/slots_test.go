package slots

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/sbd"
)

// disk is a file with slots, on which n3 takes one.
func disk(t *testing.T, h sbd.Header) (string, *sbd.OwnSlot) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "disk")
	if err := os.WriteFile(path, make([]byte, 1<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	d, err := sbd.OpenDisk(path, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if err := d.Initialize(h); err != nil {
		t.Fatal(err)
	}
	own := sbd.NewOwnSlot(path, "n3", 7, time.Minute)
	if _, err := own.Look(t.Context()); err != nil {
		t.Fatal(err)
	}
	return path, own
}

func ask(t *testing.T, action fencing.Action, path string, fenceTimeout time.Duration) agent.Result {
	t.Helper()
	return Device{}.Run(t.Context(), agent.Request{
		Agent: Name, Action: action, Timeout: time.Minute, Shot: fenceTimeout, Boot: 7, Params: map[string]string{"devices": path, "plug": "n3"},
	})
}

func TestWhatIsAskedWithoutShooting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path, own := disk(t, sbd.DefaultHeader())
		defer own.Close()
		expect := func(action fencing.Action, fenceTimeout time.Duration, want fencing.Outcome, text string) {
			t.Helper()
			got := ask(t, action, path, fenceTimeout)
			if got.Outcome != want || !strings.Contains(got.Reason+got.Stdout, text) {
				t.Errorf("%s: %+v, want %s, %q", action, got, want, text)
			}
		}
		expect(fencing.Monitor, 0, fencing.Succeeded, "")
		expect(fencing.List, 0, fencing.Succeeded, "n3,\n")
		expect(fencing.Status, time.Minute, fencing.Failure, "n3 is not watching its SBD slot")
		if err := own.Say(sbd.Watched, 15*time.Second); err != nil {
			t.Fatal(err)
		}
		expect(fencing.Status, time.Minute, fencing.IsOff, "")
		expect(fencing.Status, 30*time.Second, fencing.Failure, "set pcmk_reboot_timeout")
		go func() {
			time.Sleep(time.Second)
			_ = own.Say(sbd.Watched, 15*time.Second)
		}()
		expect(fencing.Status, time.Minute, fencing.IsOn, "")
	})
}

func TestDisksThatCannotFenceAreTold(t *testing.T) {
	h := sbd.DefaultHeader()
	h.MessageWait = h.Watchdog
	path, own := disk(t, h)
	defer own.Close()
	for devices, want := range map[string]string{
		path:                     "less than twice the watchdog",
		path + "x":               "no such file",
		path + " " + path:        "given twice",
		path + "x," + path + "y": "0 of 2 disks are usable",
	} {
		if got := ask(t, fencing.Monitor, devices, 0); got.Outcome != fencing.Failure || !strings.Contains(got.Reason, want) {
			t.Errorf("%s: %+v", devices, got)
		}
	}
}
