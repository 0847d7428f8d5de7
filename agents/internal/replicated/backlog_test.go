package replicated

import (
	"testing"
	"time"
)

type place int

func (p place) Covers(q place) bool { return p >= q }

func TestBacklog(t *testing.T) {
	var b Backlog[place]
	for _, x := range []struct {
		what              string
		second            int64
		received, applied place
		locked, lags      bool
	}{
		{"idle", 0, 1, 1, false, false},
		{"a commit after a long pause", 100, 2, 1, false, false},
		{"always a little behind", 108, 3, 2, false, false},
		{"always a little behind", 116, 4, 3, false, false},
		{"slow", 120, 5, 3, false, false},
		{"slow", 126, 6, 3, false, true},
		{"a lock does not end it", 127, 6, 3, true, true},
		{"nearer", 127, 7, 4, false, true},
		{"near", 128, 8, 6, false, false},
		{"a backup", 200, 9, 6, true, false},
		{"between two of its locks", 201, 10, 6, false, false},
		{"long after it", 210, 11, 6, false, true},
		{"the relay log was dropped", 211, 6, 6, false, false},
	} {
		now := time.Unix(x.second, 0)
		if x.locked {
			b.Excuse(now)
		}
		if b.Note(x.received, x.applied, now); (b.String() != "") != x.lags {
			t.Errorf("%+v: %q", x, b.String())
		}
	}
}

func TestCatchingUp(t *testing.T) {
	for what, x := range map[string]struct {
		looks [][2]place // received and applied, second by second
		want  bool
	}{
		"not watched":               {nil, true},
		"idle":                      {[][2]place{{1, 1}}, true},
		"busy, and never level":     {[][2]place{{2, 1}, {3, 2}}, true},
		"a statement has just come": {[][2]place{{2, 1}}, false},
		"it ends in time":           {[][2]place{{2, 1}, {3, 1}, {4, 1}, {5, 1}, {6, 5}}, true},
		"another one follows it":    {[][2]place{{2, 1}, {3, 1}, {3, 1}, {3, 1}, {3, 2}}, false},
		"the relay log was dropped": {[][2]place{{2, 1}, {1, 1}}, true},
	} {
		var b Backlog[place]
		w := b.await()
		for second, at := range x.looks {
			b.Note(at[0], at[1], time.Unix(int64(second), 0))
		}
		if got := b.leave(w); got != x.want || len(b.waiters) > 0 {
			t.Errorf("%s: %v, and %d still wait", what, got, len(b.waiters))
		}
	}
}
