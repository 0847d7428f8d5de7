package records

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestObserverAfterTakeover(t *testing.T) {
	// Writer 1 has reported records 0 and 1 when writer 2 starts.
	for name, c := range map[string]struct {
		found          []int
		then           [][2]int // writer, record
		lost, overlaps int
	}{
		"clean":             {[]int{1, 1}, [][2]int{{2, 2}}, 0, 0},
		"unreported record": {[]int{1, 1, 1}, [][2]int{{2, 3}}, 0, 0},
		"late report":       {[]int{1, 1, 1}, [][2]int{{2, 3}, {1, 2}}, 0, 0},
		"truncated":         {[]int{1}, [][2]int{{2, 1}}, 1, 0},
		"damaged":           {[]int{0, 1}, nil, 1, 0},
		"still writing":     {[]int{1, 1}, [][2]int{{1, 2}, {1, 3}}, 0, 1},
		"overwriting":       {[]int{1, 1}, [][2]int{{2, 2}, {1, 2}}, 1, 1},
	} {
		var o Observer
		h, _ := o.start("n1", greeting{})
		h.add(1, 0, time.Now())
		h.add(1, 1, time.Now())
		o.start("n2", greeting{Found: c.found})
		for _, report := range c.then {
			h.add(report[0], report[1], time.Now())
		}
		if r := o.Report(); r.Files[0].Lost != c.lost || len(r.Files[0].Overlaps) != c.overlaps || r.OK != (c.lost+c.overlaps == 0) {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestReadMarksDamagedRecords(t *testing.T) {
	text := fmt.Sprintf(recordFormat+"%s"+recordFormat+"record", 0, 7, make([]byte, recordSize), 5, 7)
	if found, err := read(strings.NewReader(text)); err != nil || !slices.Equal(found, []int{7, 0, 0}) {
		t.Errorf("found %v: %v", found, err)
	}
	if _, err := read(strings.NewReader("short")); err == nil {
		t.Error("another kind of file was accepted")
	}
}

func TestWriterReportsWhatItFinds(t *testing.T) {
	var o Observer
	path := filepath.Join(t.TempDir(), "records")
	run := func(number int) File {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		inside, outside := net.Pipe()
		var both sync.WaitGroup
		both.Go(func() { o.Observe("n1", outside) })
		both.Go(func() {
			defer inside.Close()
			if err := Write(ctx, inside, path, time.Millisecond); err != nil {
				t.Error(err)
			}
		})
		testenv.Await(t, "two synced records", func() bool {
			files := o.Report().Files
			return len(files) == 1 && len(files[0].Writers) == number && files[0].Writers[number-1].Synced >= 2
		})
		stop()
		both.Wait()
		return o.Report().Files[0]
	}
	run(1)
	before := run(2)
	if err := os.Truncate(path, recordSize); err != nil {
		t.Fatal(err)
	}
	if after := run(3); before.Lost != 0 || after.Lost != before.Synced-1 || len(after.Overlaps) > 0 {
		t.Errorf("before the truncation: %+v\nafter it: %+v", before, after)
	}
}
