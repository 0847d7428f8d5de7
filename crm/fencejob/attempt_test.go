package fencejob

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
)

func TestWhenAFencingAttemptIsOver(t *testing.T) {
	mine := &state.Fencing{ID: "f7", Target: "n2", Attempt: 1, Executor: "n1", Running: true}
	running := func(id string, number int, on bool) map[string]*state.Fencing {
		return map[string]*state.Fencing{"n2": {ID: id, Target: "n2", Attempt: number, Running: on}}
	}
	for what, c := range map[string]struct {
		fencing    map[string]*state.Fencing
		log        []state.FenceRecord
		over, void bool
	}{
		"still running":           {fencing: running("f7", 1, true)},
		"it failed":               {fencing: running("f7", 1, false), over: true},
		"handed to another node":  {fencing: running("f7", 2, true), over: true, void: true},
		"another fencing":         {fencing: running("f9", 1, true), over: true, void: true},
		"the node came back":      {over: true, void: true},
		"a person confirmed it":   {log: []state.FenceRecord{{ID: "f8", OK: true, Executor: "root"}}, over: true, void: true},
		"another node did it":     {log: []state.FenceRecord{{ID: "f7", OK: true, Executor: "n3"}}, over: true, void: true},
		"own receipt: still 'on'": {log: []state.FenceRecord{{ID: "f7", OK: true, Executor: "n1"}}, over: true},
	} {
		over, void := Over(mine, &state.State{Fencing: c.fencing, FenceLog: c.log}, "n1")
		if over != c.over || void != c.void {
			t.Errorf("%s: over %v, void %v", what, over, void)
		}
	}
}

// A power-on is reported once the log has the receipt, or no longer waits for one.
func TestTheLogHearsOfTheEndBeforeItHearsOfTheReturn(t *testing.T) {
	s := &state.State{
		Fencing:  map[string]*state.Fencing{"n2": {ID: "f7", Target: "n2"}},
		FenceLog: []state.FenceRecord{{ID: "f3"}, {ID: "f6", Receipt: &fencing.Receipt{OpID: "takeover-2/1"}}, {ID: "f8", Receipt: &fencing.Receipt{OpID: "takeover-33.1"}}},
	}
	for id, want := range map[string]bool{"f7": false, "f5": true, "takeover-1": false, "takeover-2": true, "takeover-3": false, "takeover-33": true, "": true} {
		if got := Recorded(s, "n2", id); got != want {
			t.Errorf("while f7 is not over, the end of %q is recorded: %t", id, got)
		}
	}
	if !Recorded(&state.State{}, "n2", "f7") {
		t.Error("what is over has no end")
	}
}

func TestAnEarlierDaemonsRebootsAreUnfinished(t *testing.T) {
	s := &state.State{
		Fencing: map[string]*state.Fencing{
			"n2": {Target: "n2", Executor: "n1", Incarnation: 4, Action: "reboot", Running: true},
			"n3": {Target: "n3", Executor: "n1", Incarnation: 4, Action: "off", Running: true}, // it is to stay off
			"n4": {Target: "n4", Executor: "n5", Incarnation: 4, Action: "reboot", Running: true},
			"n6": {Target: "n6", Executor: "n1", Incarnation: 5, Action: "reboot", Running: true}, // this daemon is at it
		},
		Waking: map[string]*state.Waking{"n0": {Target: "n0", Executor: "n1", Incarnation: 3, Running: true}},
	}
	var got []string
	for _, f := range Unfinished(s, "n1", 5) {
		got = append(got, f.Target)
	}
	if !slices.Equal(got, []string{"n0", "n2"}) {
		t.Errorf("unfinished: %v", got)
	}
}

func TestAWokenNodeIsLookedAfterAFewTimes(t *testing.T) {
	now := time.UnixMilli(1_000_000)
	for _, c := range []struct {
		what     string
		attempt  int
		stillOff string
		format   uint64
		pause    time.Duration
	}{
		{"switched on: look again", 0, "", 6, 30 * time.Second},
		{"and later once more", 1, "", 6, time.Minute},
		{"in the end it is left alone", 3, "", 6, 0},
		{"an older member would not understand it", 0, "", 5, 0},
		{"still off: soon again", 0, "refused", 5, 2 * time.Second},
	} {
		want := int64(0)
		if c.pause > 0 {
			want = now.Add(c.pause).UnixMilli()
		}
		if w := PowerOnReport("n2", 4, c.attempt, c.stillOff, now, c.format); w.Retry != want || w.Error != c.stillOff {
			t.Errorf("%s: %+v, want a pause of %s", c.what, w, c.pause)
		}
	}
}

func TestWhenANoteIsObsolete(t *testing.T) {
	s := &state.State{Nodes: map[string]*state.Node{
		"n2": {Phase: state.PhaseDown}, "n3": {Phase: state.PhaseMember}, "n4": {Phase: state.PhaseDown, Fenced: true},
	}}
	for _, c := range []struct {
		what, target      string
		up, right, quorum bool
		voters, attempt   int
		want              bool
	}{
		{"a majority misses a member", "n3", false, false, true, 3, 1, true},
		{"nobody misses one that had left", "n2", false, false, true, 3, 1, false},
		{"of one that was fenced the log knows more", "n4", false, false, true, 3, 1, true},
		{"it is seen", "n2", true, false, true, 3, 1, true},
		{"a person may be at work in it", "n2", false, false, true, 3, 11, true},
		{"without a majority nobody else can help", "n3", false, false, false, 3, 11, false},
		{"the last one of two may take over, and its daemon may end before", "n3", false, true, false, 2, 1, false},
		{"of two the other one is seen", "n3", true, true, true, 2, 1, true},
		{"but not from one that had left", "n2", false, true, true, 4, 1, false},
	} {
		if got := Settled(s, c.target, c.up, c.right, c.quorum, c.voters, c.attempt); got != c.want {
			t.Errorf("%s: settled %t", c.what, got)
		}
	}
}
