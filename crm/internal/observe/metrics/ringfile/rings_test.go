package ringfile

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
)

const midnight = 1772323200

func memory(at int64, v float64) metrics.Frame {
	s := metrics.NewSubject(metrics.Node, "")
	s.Set(metrics.Memory, v)
	return metrics.Frame{At: at, Subjects: []metrics.Subject{s}}
}

func add(t *testing.T, d Folder, f File, frames ...metrics.Frame) {
	t.Helper()
	for _, frame := range frames {
		if err := d.Add(f, frame); err != nil {
			t.Fatal(err)
		}
	}
}

// told has "SECONDS:MEAN/PEAK" for each frame of a tier in the day after midnight.
func told(f File, tier int) (words []string) {
	f.Each(tier, midnight, midnight+86400, func(frame metrics.Frame) {
		s := frame.Subjects[0]
		words = append(words, fmt.Sprintf("%d:%.3g/%.3g", frame.At-midnight, s.Mean[3], s.Peak[3]))
	})
	return words
}

func expect(t *testing.T, f File, tier int, want string) {
	t.Helper()
	if got := strings.Join(told(f, tier), " "); got != want {
		t.Errorf("tier %d has %s, not %s", tier, got, want)
	}
}

func TestAShortPeakStaysInEveryTier(t *testing.T) {
	d := Folder(t.TempDir())
	for i := range int64(1080) {
		add(t, d, d.Own(), memory(midnight+10*i, map[bool]float64{false: 1, true: 361}[i == 400]))
	}
	expect(t, d.Own(), 3, "0:1/1 3600:2/361 7200:1/1")
	expect(t, d.Own(), 4, "0:1.33/361")
	if n := len(told(d.Own(), 0)); n != 370 {
		t.Errorf("%d frames of the last hour", n)
	}
}

func TestAClockThatJumpsLeavesGaps(t *testing.T) {
	d := Folder(t.TempDir())
	add(t, d, d.Own(), memory(midnight, 1), memory(midnight+10, 1))
	add(t, d, d.Own(), memory(midnight+3700*1000+20, 9)) // ahead, into the next slot
	add(t, d, d.Own(), memory(0, 9))
	add(t, d, d.Own(), memory(midnight+10, 9), memory(midnight+20, 4), memory(midnight+40, 2)) // back
	expect(t, d.Own(), 0, "0:1/1 10:1/1 20:4/4 40:2/2")
	expect(t, d.Own(), 1, "0:2/4")
}

func TestACopyFillsOnlyWhatIsMissing(t *testing.T) {
	d := Folder(t.TempDir())
	add(t, d, d.Own(), memory(midnight, 1), memory(midnight+30, 1))
	if err := d.Own().Fill([]metrics.Frame{memory(midnight-3700+30, 7), memory(midnight, 7), memory(midnight+10, 4)}); err != nil {
		t.Fatal(err)
	}
	expect(t, d.Own(), 0, "0:1/1 10:4/4 30:1/1")
	expect(t, d.Own(), 4, "0:2/4")
}

func TestDamageCostsOnlyItsSlots(t *testing.T) {
	d := Folder(filepath.Join(t.TempDir(), "figures"))
	add(t, d, d.Own(), memory(midnight, 1), memory(midnight+10, 2))
	file, err := os.OpenFile(d.Own().path, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	noise := make([]byte, 1<<20)
	rand.NewChaCha8([32]byte{}).Read(noise)
	for i, c := range []struct {
		harm func() error
		left string
	}{
		{func() error { _, err := file.WriteAt([]byte{1}, d.Own().offset(0, midnight)+30); return err }, "10:2/2 20:3/3"},
		{func() error { return file.Truncate(d.Own().offset(0, midnight+20) + 20) }, "10:2/2 30:3/3"},
		{func() error { _, err := file.WriteAt(noise, d.Own().offset(0, midnight)); return err }, "40:3/3"},
		{func() error { return os.RemoveAll(string(d)) }, "50:3/3"},
	} {
		if err := c.harm(); err != nil {
			t.Fatal(err)
		}
		add(t, d, d.Own(), memory(midnight+20+10*int64(i), 3))
		expect(t, d.Own(), 0, c.left)
	}
}

func TestAFolderNeverOutgrows50MiB(t *testing.T) {
	d, crowded := Folder(t.TempDir()), memory(0, 1)
	for i := range 500 {
		crowded.Subjects = append(crowded.Subjects, metrics.NewSubject(metrics.Resource, fmt.Sprint(strings.Repeat("r", i), i)))
	}
	if n := len(Append(nil, crowded)); n > slotSize {
		t.Fatalf("a record of %d bytes", n)
	}
	crowded.At = 735*12*3600 - 10 // the file's last slot
	add(t, d, d.Own(), crowded)
	subjects := 0
	d.Own().Each(4, 0, math.MaxInt64, func(f metrics.Frame) { subjects = len(f.Subjects) })
	if subjects < 70 {
		t.Errorf("%d subjects come back from a full slot", subjects)
	}
	for i := range 10 {
		crowded.At = 3690
		add(t, d, d.Copy(fmt.Sprint("../n", i)), crowded)
	}
	files, _ := filepath.Glob(string(d) + "/*")
	size := int64(0)
	for _, name := range files {
		info, _ := os.Stat(name)
		size += info.Size()
	}
	if len(files) != 1+maxCopies || size > 50<<20 || size < 45<<20 {
		t.Errorf("%d bytes in %v", size, files)
	}
}

func FuzzRead(f *testing.F) {
	f.Add(Append(nil, memory(midnight, math.Inf(1)))[4:])
	f.Add([]byte("\x1b\x00\x00\x00\x00\x00\x00\x00\x00\x00\x09\x01\x01\x00\x00 a later"))
	f.Fuzz(func(t *testing.T, body []byte) {
		frame, err := Read(bytes.NewReader(append(order.AppendUint32(nil, crc32.ChecksumIEEE(body)), body...)))
		if err != nil {
			return
		}
		frame.Sample("n1")
		if _, err := Read(bytes.NewReader(Append(nil, frame))); err != nil {
			t.Fatal(err)
		}
	})
}
