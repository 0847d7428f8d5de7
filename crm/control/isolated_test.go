package control

import (
	"testing"
	"time"
)

// TestANodeThatGetsEntriesIsNotIsolated: a node hears the leader again, and its membership still
// counts no majority. What was ordered meanwhile must not lose what it stands on.
func TestANodeThatGetsEntriesIsNotIsolated(t *testing.T) {
	var s IsolationTimer
	begun := time.Unix(1000, 0)
	for _, x := range []struct {
		after time.Duration
		alone bool
		index uint64
		lasts bool
	}{
		{0, true, 7, false}, // the first look
		{1 * time.Second, true, 7, false},
		{3 * time.Second, true, 7, false},
		{4 * time.Second, true, 7, true},
		{5 * time.Second, true, 8, false}, // an entry
		{6 * time.Second, true, 8, false},
		{9 * time.Second, true, 8, true},
		{10 * time.Second, false, 8, false}, // a majority
		{11 * time.Second, true, 8, false},
		{13 * time.Second, true, 8, false},
		{14 * time.Second, true, 8, true},
	} {
		if lasts := s.Lasts(begun.Add(x.after), x.alone, x.index, 3*time.Second); lasts != x.lasts {
			t.Errorf("after %v at entry %d: %v, want %v", x.after, x.index, lasts, x.lasts)
		}
	}
}
