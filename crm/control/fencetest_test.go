package control

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestFencingIsTestedByTheClock lets three months pass: each node is tested every
// thirty days, one an hour, and never without being asked to.
func TestFencingIsTestedByTheClock(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	s, index := state.New(), uint64(0)
	apply := func(c state.Command) state.Outcome {
		index++
		c.At = now.UnixMilli()
		data, err := c.Encode()
		if err != nil {
			t.Fatal(err)
		}
		var out state.Outcome
		s, out = state.Apply(s, state.Entry{Index: index, Term: 1, Data: data})
		return out
	}
	for _, n := range []string{"n1", "n2", "n3"} {
		apply(state.Command{Join: &state.Join{Node: n, Boot: 1, Incarnation: 1}})
	}
	for _, x := range []struct {
		every time.Duration
		want  int
	}{{0, 0}, {30 * day, 3}} {
		apply(state.Command{SetConfig: &state.SetConfig{
			Base: s.Config.Version, Policy: &policy.Config{}, Cluster: state.Cluster{FenceTestMS: x.every.Milliseconds()},
		}})
		c := New(DefaultConfig("n1"))
		c.Step(now, Changed{State: s})
		c.Step(now, Members{Nodes: map[string]Presence{"n1": {Boot: 1}, "n2": {Boot: 1}, "n3": {Boot: 1}}})
		tests, last := map[string]int{}, time.Time{}
		for end := now.Add(90 * day); now.Before(end); now = now.Add(10 * time.Minute) {
			ev := Event(Tick{})
			if last.IsZero() && len(tests) == 0 {
				ev = Lead{Term: 1}
			}
			for _, e := range c.Step(now, ev) {
				p, ok := e.(Propose)
				if !ok || p.Command.TestFencing == nil {
					continue
				}
				if now.Sub(last) < time.Hour {
					t.Fatalf("two tests within an hour, at %v and %v", last, now)
				}
				last = now
				tests[p.Command.TestFencing.Target]++
				out := apply(p.Command)
				c.Step(now, Changed{State: s})
				c.Step(now, Answered{Tag: p.Tag, Outcome: out})
			}
		}
		for _, n := range []string{"n1", "n2", "n3"} {
			if tests[n] != x.want {
				t.Errorf("every %v: %s was tested %d times in 90 days, want %d", x.every, n, tests[n], x.want)
			}
		}
	}
}
