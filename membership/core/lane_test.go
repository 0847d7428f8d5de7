package core

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestDataTakesOneWriteAndACommandTwo(t *testing.T) {
	w := newWorld(t, 1)
	w.found(3)
	for _, c := range []struct {
		lane   bool
		writes uint64
	}{{true, 1}, {true, 1}, {false, 2}, {true, 1}} {
		w.run(time.Second)
		l, data := w.leader(), fmt.Sprint(w.now)
		before := l.node.lastSeq
		l.sayIn(c.lane, data)
		w.runUntil(time.Second, "it is acknowledged", func() bool { return w.acked[data] })
		if got := l.node.lastSeq - before; got != c.writes {
			t.Errorf("in the lane: %v: %d writes, want %d", c.lane, got, c.writes)
		}
	}
}

func TestACommandOvertakesDataBeyondTheWindow(t *testing.T) {
	w := newWorld(t, 1)
	w.found(3)
	l := w.leader()
	for _, h := range w.hosts {
		h.hang = w.now.Add(300 * time.Millisecond)
		h.sayIn(true, h.self.Name+strings.Repeat(".", laneWindow))
	}
	w.run(100 * time.Millisecond)
	before := len(l.app)
	l.say("command")
	w.runUntil(900*time.Millisecond, "all is applied, without being sent again", func() bool { return len(l.app) == before+4 })
	if i := slices.Index(l.app[before:], "command"); i != 1 {
		t.Errorf("the command came behind %d entries of data, want 1", i)
	}
}

func TestDataYieldsWhileACommandWaits(t *testing.T) {
	w := newWorld(t, 1)
	w.found(3)
	l := w.leader()
	before := len(l.app)
	l.say("first")
	l.sayIn(true, "data")
	l.say("second")
	w.runUntil(300*time.Millisecond, "all is applied, without being sent again", func() bool { return len(l.app) == before+3 })
	if got, want := l.app[before:], []string{"first", "second", "data"}; !slices.Equal(got, want) {
		t.Errorf("applied %q, want %q", got, want)
	}
}

func TestTheLaneIsClosedInAnOlderLog(t *testing.T) {
	w := newWorld(t, 1)
	w.found(1)
	l := w.hosts[0]
	l.node.roster.Format = LaneFormat - 1
	if err := l.answer[l.propose(Propose{Data: []byte("x"), Lane: true})].Err; !errors.Is(err, ErrLaneClosed) {
		t.Errorf("got %v", err)
	}
}
