package state

import (
	"cmp"
	"time"
)

// clockFormat is the log format from which commands carry the cluster's time.
const clockFormat = 10

// clockSlack is how much older than [State.Clock] a command may be because it was delayed.
const clockSlack = 15 * time.Second

// SetClock records the cluster's time in a command whose At is set. At keeps the proposer's time, because
// deadlines and pauses in the command are relative to it.
func (c *Command) SetClock(cluster time.Time) {
	if c.Clock = 0; cluster.Sub(time.UnixMilli(c.At)).Abs() > time.Second {
		c.Clock = cluster.UnixMilli()
	}
}

func (c *Command) clusterTime() int64 { return cmp.Or(c.Clock, c.At) }

// advanceClock follows a command's time. A stored clock that is far ahead was set by a wrong clock, and goes back.
func (s *State) advanceClock(c *Command) {
	now := c.clusterTime()
	if c.Log >= clockFormat && now > 0 && now < s.Clock-clockSlack.Milliseconds() {
		s.Clock = now
	}
	s.Clock = max(s.Clock, now)
}

// precedesConfig reports whether a fence test may have begun before the last change of the configuration.
func (t *transition) precedesConfig(test *FenceTest) bool {
	return test.At <= t.s.Config.At && t.s.Config.At <= t.s.Clock
}
