package sbd

import (
	"bytes"
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// sector is a sector that begins with these bytes.
func sector(t *testing.T, begin string) []byte {
	t.Helper()
	b, err := hex.DecodeString(strings.ReplaceAll(begin, " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return append(b, make([]byte, 512-len(b))...)
}

// TestSectorsAreThoseOfTheSBDProgram compares with what sbd 1.5.2 wrote when it
// was told: -1 11 -2 3 -3 2 -4 44 create; allocate nodeA; message nodeA reset.
func TestSectorsAreThoseOfTheSBDProgram(t *testing.T) {
	head := sector(t, "5342445f5342445f 02ff0000 00000200 0000000b 00000003 00000002 0000002c 01 60aaecbca0c74b0d863139dc062ff0b9")
	slot, mail := sector(t, "01 6e6f646541"), sector(t, "02 766d")
	h, err := DecodeHeader(head)
	if err != nil {
		t.Fatal(err)
	}
	want := Header{Slots: 255, SectorSize: 512, Watchdog: 11 * time.Second, Allocate: 3 * time.Second, Loop: 2 * time.Second, MessageWait: 44 * time.Second, UUID: h.UUID}
	if diff := cmp.Diff(want, h); diff != "" {
		t.Errorf("header (-want +got):\n%s", diff)
	}
	if node, err := DecodeSlot(slot); node != "nodeA" || err != nil {
		t.Errorf("the slot is of %q, %v", node, err)
	}
	if m, err := DecodeMessage(mail); m != (Message{Kind: Reset, From: "vm"}) || err != nil {
		t.Errorf("the message is %v, %v", m, err)
	}
	if !bytes.Equal(h.Encode(), head) || !bytes.Equal(h.EncodeSlot("nodeA"), slot) || !bytes.Equal(h.EncodeMessage(Message{Kind: Reset, From: "vm"}), mail) {
		t.Error("what is written is not what was read")
	}
}

// disks are n files with slots for n1 and n2.
func disks(t *testing.T, n int) (Set, []string) {
	t.Helper()
	var paths []string
	for i := range n {
		path := filepath.Join(t.TempDir(), string(rune('a'+i)))
		if err := os.WriteFile(path, make([]byte, 1<<20), 0o600); err != nil {
			t.Fatal(err)
		}
		paths = append(paths, path)
	}
	set, err := Open(paths, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = set.Close() })
	h := DefaultHeader()
	for _, d := range set {
		if err := d.Initialize(h); err != nil {
			t.Fatal(err)
		}
		for i, node := range []string{"n1", "n2"} {
			put(t, d.Path(), 1+2*i, h.EncodeSlot(node))
		}
	}
	return set, paths
}

// put writes a sector behind the disk's back, as another machine does.
func put(t *testing.T, path string, sector int, b []byte) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteAt(b, int64(sector*512)); err != nil {
		t.Fatal(err)
	}
}

func TestAMessageNeedsAMajorityOfTheDisks(t *testing.T) {
	for _, c := range []struct {
		disks, lost int
		sent        bool
	}{{1, 0, true}, {1, 1, false}, {2, 1, false}, {3, 1, true}, {3, 2, false}} {
		set, paths := disks(t, c.disks)
		for _, path := range paths[:c.lost] {
			put(t, path, 0, make([]byte, 512))
		}
		err := set.Send("N2", Message{Kind: Reset, From: "n1"})
		if (err == nil) != c.sent {
			t.Errorf("%d of %d disks lost: %v", c.lost, c.disks, err)
		}
		for _, d := range set[c.lost:] {
			_, slots, err := d.Slots()
			if err != nil || len(slots) != 2 || slots[1].Message != (Message{Kind: Reset, From: "n1"}) || slots[0].Message.Kind != Clear {
				t.Errorf("%d of %d disks lost: a slot holds %+v, %v", c.lost, c.disks, slots, err)
			}
		}
	}
}

func TestADiskThatCanNotBeOpenedCountsAsLost(t *testing.T) {
	_, paths := disks(t, 3)
	if err := os.Remove(paths[0]); err != nil {
		t.Fatal(err)
	}
	set, err := Open(paths, time.Minute)
	if err == nil || !strings.Contains(err.Error(), paths[0]) {
		t.Errorf("the lost disk is not named: %v", err)
	}
	defer set.Close()
	if err := set.Send("n1", Message{Kind: Test, From: "n2"}); err != nil {
		t.Error(err)
	}
}

func TestDamagedSlotsAreToldAndTheOthersRead(t *testing.T) {
	set, paths := disks(t, 1)
	put(t, paths[0], 1, []byte("torn in the middle of a write"))
	put(t, paths[0], 4, []byte{9})
	put(t, paths[0], 5, DefaultHeader().EncodeSlot("n3"))
	_, slots, err := set[0].Slots()
	if err != nil || len(slots) != 3 || slots[0].Err == nil || slots[1].Err == nil || slots[2].Err != nil {
		t.Errorf("got %+v, %v", slots, err)
	}
}

func TestAHangingDiskFailsAndIsLeftAlone(t *testing.T) {
	set, _ := disks(t, 1)
	d := set[0]
	release, ended := make(chan struct{}), make(chan struct{})
	d.limit = time.Millisecond
	if err := d.within("read", func() error { defer close(ended); <-release; return nil }); err == nil || !strings.Contains(err.Error(), "no answer within 1ms") {
		t.Errorf("got %v", err)
	}
	if _, err := d.Header(); err == nil || !strings.Contains(err.Error(), "still blocked") {
		t.Errorf("got %v", err)
	}
	close(release)
	<-ended
}

func FuzzDecode(f *testing.F) {
	h := DefaultHeader()
	f.Add(h.Encode())
	f.Add(h.EncodeSlot("n1"))
	f.Add(h.EncodeMessage(Message{Kind: Reset, From: "n1"}))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, b []byte) {
		if h, err := DecodeHeader(b); err == nil {
			if again, err := DecodeHeader(h.Encode()); err != nil || again != h {
				t.Fatalf("%+v comes back as %+v, %v", h, again, err)
			}
		}
		if node, err := DecodeSlot(b); err == nil {
			if again, err := DecodeSlot(h.EncodeSlot(node)); err != nil || again != node {
				t.Fatalf("%q comes back as %q, %v", node, again, err)
			}
		}
		if m, err := DecodeMessage(b); err == nil {
			if again, err := DecodeMessage(h.EncodeMessage(m)); err != nil || again != m {
				t.Fatalf("%+v comes back as %+v, %v", m, again, err)
			}
		}
	})
}
