package core

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestRunsDecodeToTheSameRow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cells := []Sight{{Hears: true}, {Lost: true}, {Answers: true}, {Hears: true, Stream: asked, Lossy: true}, {Stream: cut, Hung: true}}
		row, id := rapid.SliceOfN(rapid.SampledFrom(cells), 0, MemberLimit).Draw(t, "row"), ID(0)
		for i := range row {
			id += rapid.SampledFrom([]ID{1, 1, 2, 200}).Draw(t, "gap")
			row[i].ID = id
		}
		r := reader{b: encodeRow(row, true)}
		if len(r.b) > len(encodeRow(row, false)) {
			t.Error("runs make the row longer")
		}
		if got := r.row(nil); r.bad || len(r.b) > 0 || !slices.Equal(got, row) {
			t.Errorf("got %v, want %v", got, row)
		}
	})
}

func TestMalformedRows(t *testing.T) {
	for what, b := range map[string][]byte{
		"a run beyond the end":  {2, 1, runFlag, 2},
		"a run without a count": {2, 1, runFlag},
		"too few cells":         {3, 1, runFlag, 1},
		"too many cells":        {0xff, 0x7f, 1, runFlag, 0xfe, 0x7f},
	} {
		if r := (reader{b: b}); r.row(nil) != nil || !r.bad {
			t.Errorf("a row with %s is accepted", what)
		}
	}
}

// A member can be downgraded until the log's format is raised, so one older member keeps all rows plain.
func TestNoRunsWhileAMemberIsOlder(t *testing.T) {
	w := newWorld(t, 1)
	w.format = scaleFormat - 1
	w.found(10)
	for i, h := range w.hosts {
		h.format = 0
		h.start(false)
		w.run(2 * time.Second)
		l := w.leader().node
		l.det.nextBeat = l.now
		l.detect()
		for _, e := range l.takeEffects() {
			if d, ok := e.(SendDatagram); ok && !bytes.Contains(d.Payload, encodeRow(l.det.Row(l.now), i == len(w.hosts)-1)) {
				t.Fatalf("after %d upgrades, member %d gets the wrong encoding", i+1, d.To)
			}
		}
	}
}
