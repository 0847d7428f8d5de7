package blockdev

import (
	"bytes"
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
)

type memory []byte

func (m memory) ReadAt(p []byte, offset int64) (int, error)  { return copy(p, m[offset:]), nil }
func (m memory) WriteAt(p []byte, offset int64) (int, error) { return copy(m[offset:], p), nil }

// TestOverlayMatchesPlainCopies compares random writes, snapshots and reverts with full copies of the disk.
func TestOverlayMatchesPlainCopies(t *testing.T) {
	const size = 4 * chunkSize
	source := rand.NewChaCha8([32]byte{})
	random, base := rand.New(source), make(memory, size)
	_, _ = source.Read(base)
	overlay := NewOverlay(make(memory, 100*size))
	disk, untouched, want := overlay.Disk(base), overlay.Disk(base), slices.Clone(base)
	snapshots, copies := []Snapshot{overlay.Snapshot()}, []memory{slices.Clone(base)}
	for step := range 300 {
		offset := random.Int64N(size)
		data := make([]byte, random.Int64N(size-offset))
		switch n := random.IntN(len(copies)); random.IntN(6) {
		case 0:
			snapshots, copies = append(snapshots, overlay.Snapshot()), append(copies, slices.Clone(want))
		case 1:
			overlay.Revert(snapshots[n])
			copy(want, copies[n])
		default:
			_, _ = source.Read(data)
			copy(want[offset:], data)
			if _, err := disk.WriteAt(data, offset); err != nil {
				t.Fatal(err)
			}
		}
		for d, want := range map[Storage]memory{disk: want, untouched: copies[0]} {
			got := make([]byte, size-step)
			if _, err := d.ReadAt(got, int64(step)); err != nil || !bytes.Equal(got, want[step:]) {
				t.Fatalf("step %d: wrong contents (error: %v)", step, err)
			}
		}
	}
}

func TestHungWrite(t *testing.T) {
	for _, c := range []struct {
		powerCut bool
		then     Fault
		written  bool
	}{{false, Works, true}, {false, Fails, false}, {true, Works, false}} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cutPower := context.WithCancel(t.Context())
			defer cutPower()
			disk, result := memory{0}, make(chan error, 1)
			export := NewExport(disk, 1)
			export.SetFault(Hangs)
			go func() { result <- export.execute(ctx, request{Command: commandWrite, Length: 1}, []byte{1}) }()
			if synctest.Wait(); len(result) > 0 {
				t.Fatal("the write did not hang")
			}
			if c.powerCut {
				cutPower()
			}
			export.SetFault(c.then)
			if err := <-result; (err == nil) != c.written || (disk[0] == 1) != c.written {
				t.Errorf("%+v: error %v, contents %v", c, err, disk)
			}
		})
	}
}
