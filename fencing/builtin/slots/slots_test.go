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
		expect(fencing.Status, time.Minute, fencing.Failure, "n3 does not watch its slot")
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
		path + "x," + path + "y": "0 of 2 disks can be used",
	} {
		if got := ask(t, fencing.Monitor, devices, 0); got.Outcome != fencing.Failure || !strings.Contains(got.Reason, want) {
			t.Errorf("%s: %+v", devices, got)
		}
	}
}

// TestANewerBootEndsTheOlder, but only one that is seen to write: a node that was
// set up anew counts from 1 again, beside what it wrote before.
func TestANewerBootEndsTheOlder(t *testing.T) {
	now := time.Date(2026, 10, 3, 14, 0, 0, 0, time.UTC)
	for _, alive := range []bool{true, false} {
		s := newDelivery("n3", sbd.Message{Kind: sbd.Reset, From: "n1", Boot: 7}, 1)
		var proof string
		var err error
		for i := range 5 {
			v := view{header: sbd.DefaultHeader(), slot: sbd.Slot{Node: "n3", Beat: sbd.Beat{State: sbd.Watched, Watchdog: 15 * time.Second, Boot: 8}}}
			if alive {
				v.slot.Beat.Count = uint64(i)
			}
			var write []int
			if write, proof, err = s.step(now.Add(time.Duration(i)*time.Second), []view{v}); len(write) > 0 {
				t.Error("a message was to be written for a boot that is over")
			}
			if proof != "" || err != nil {
				break
			}
		}
		if alive != (proof == "its boot 8 writes into its slot") || alive == (err != nil) {
			t.Errorf("alive %v: %q, %v", alive, proof, err)
		}
	}
}

// TestNobodyIsOffWhoseSlotChanges: a watchdog that does not fire.
func TestNobodyIsOffWhoseSlotChanges(t *testing.T) {
	now := time.Date(2026, 10, 3, 14, 0, 0, 0, time.UTC)
	m := sbd.Message{Kind: sbd.Reset, From: "n1", Boot: 7}
	s := newDelivery("n3", m, 1)
	for i := range 300 {
		v := view{header: sbd.DefaultHeader(), slot: sbd.Slot{Node: "n3", Message: m, Beat: sbd.Beat{State: sbd.Watched, Watchdog: 15 * time.Second, Boot: 7, Count: uint64(i)}}}
		if _, proof, err := s.step(now.Add(time.Duration(i)*time.Second), []view{v}); proof != "" || err != nil {
			t.Fatalf("after %d s: %q, %v", i, proof, err)
		}
	}
}

// TestTheWatchdogCountsFromTheLastEnding: a second daemon of the target says "ending" again.
func TestTheWatchdogCountsFromTheLastEnding(t *testing.T) {
	now := time.Date(2026, 10, 3, 14, 0, 0, 0, time.UTC)
	m := sbd.Message{Kind: sbd.Reset, From: "n1", Boot: 7}
	s := newDelivery("n3", m, 1)
	for i := range 12 {
		beat := sbd.Beat{State: sbd.Ending, Watchdog: 5 * time.Second, Boot: 7, Count: uint64(min(i/5, 1))}
		v := view{header: sbd.DefaultHeader(), slot: sbd.Slot{Node: "n3", Message: m, Beat: beat}}
		if _, proof, err := s.step(now.Add(time.Duration(i)*time.Second), []view{v}); (proof != "") != (i == 11) || err != nil {
			t.Errorf("after %d s: %q, %v", i, proof, err)
		}
	}
}
