package state

import (
	"testing"
	"time"
)

func TestTheClockFollowsTheClustersTime(t *testing.T) {
	const now, day = 1_800_000_000_000, 86_400_000
	for story, c := range map[string]struct {
		format                 uint64
		stored, proposer, want int64
	}{
		"the proposer's clock is ahead":     {10, now - 1000, now + day, now},
		"the proposer's clock is behind":    {10, now - 1000, now - day, now},
		"the stored clock is ahead":         {10, now + day, now, now},
		"the command was delayed":           {10, now + 1000, now, now + 1000},
		"older members must get that state": {9, now + day, now, now + day},
	} {
		s, cmd := New(), Command{At: c.proposer, Regained: &Regained{}}
		s.Clock = c.stored
		cmd.SetClock(time.UnixMilli(now))
		data, err := cmd.EncodeFor(c.format)
		if next, _ := Apply(s, Entry{Index: 1, Data: data}); err != nil || next.Clock != c.want {
			t.Errorf("%s: the clock is off by %d ms, %v", story, next.Clock-c.want, err)
		}
	}
}
