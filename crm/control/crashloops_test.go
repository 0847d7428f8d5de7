package control

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// A service that dies as soon as it runs is tried again ever more rarely, and at once when it
// has been well for a while.
func TestACrashLoopGetsPauses(t *testing.T) {
	w := three(t, 5, cluster())
	where := w.on("c")
	crash := func(d time.Duration) int {
		end, before := w.now.Add(d), len(w.calls("start"))
		for w.now.Before(end) {
			w.breakResource(w.hosts[where], "c")
			w.run(100 * time.Millisecond)
		}
		return len(w.calls("start")) - before
	}
	if first := crash(30 * time.Second); first < 10 {
		w.fail("%d starts in the first half minute", first)
	}
	crash(5 * time.Minute)
	if later := crash(5 * time.Minute); later < 4 || later > 6 {
		w.fail("%d starts in five minutes, not one a minute", later)
	}
	w.run(2 * time.Minute)
	w.breakResource(w.hosts[where], "c")
	w.run(3 * time.Second)
	if w.on("c") != where {
		w.fail("c is not back at once after it had been well")
	}
}

func TestACrashLoopLastsThroughItsStartsAndAChangeEndsItsPause(t *testing.T) {
	now, s := time.Unix(1_800_000_000, 0), state.New()
	c, began := &Controller{pauses: pauses{}}, now
	for count := range int64(shortPauses + 6) {
		next := *s
		next.Nodes = map[string]*state.Node{"n1": {Failures: map[string]state.Failure{"web#monitor_10000": {Count: count + 1}}}}
		c.pauses.observe(now, s, &next)
		s, now = &next, now.Add(time.Second)
		if loops := c.CrashLoops(now.Add(5 * time.Second)); (len(loops) == 1 && loops[0].Since == began) != (count >= noPause) {
			t.Fatalf("after %d failures: %v", count+1, loops)
		}
	}
	changed := *s
	changed.Config.Version++
	c.pauses.observe(now, s, &changed)
	if pauses, loops := c.Pauses(now), c.CrashLoops(now.Add(crashLoopWindow)); len(pauses)+len(loops) > 0 {
		t.Errorf("after a change and a good start: %v, %v", pauses, loops)
	}
}

// What keeps one service waiting delays no other one.
func TestPausesAreForOneService(t *testing.T) {
	w := three(t, 6, cluster())
	where := w.on("c")
	w.hosts[where].agent.Always("c", agents.Start, fake.Answer{Delay: time.Millisecond})
	for range 600 {
		w.breakResource(w.hosts[where], "c")
		w.run(100 * time.Millisecond)
	}
	d := w.on("d")
	w.breakResource(w.hosts[d], "d")
	w.run(3 * time.Second)
	w.wantRunning("d")
}

// The status can say what waits, and for how long.
func TestPausesAreKnown(t *testing.T) {
	c, now := New(DefaultConfig("n1")), time.Unix(1_800_000_000, 0)
	c.pauses["n1 twice"] = crashes{row: 2, at: now}
	c.pauses["n1 over"] = crashes{row: 5, at: now.Add(-time.Minute)}
	c.pauses["n2 db:0"] = crashes{row: shortPauses + 3, at: now}
	c.pauses["n2 first"] = crashes{row: shortPauses + 1, at: now}
	c.pauses["n3 for-days"] = crashes{row: 100_000, at: now}
	want := []decide.Pause{
		{Resource: "db:0", Node: "n2", Failures: shortPauses + 3, Until: now.Add(8 * time.Second)},
		{Resource: "first", Node: "n2", Failures: shortPauses + 1, Until: now.Add(2 * time.Second)},
		{Resource: "for-days", Node: "n3", Failures: 100_000, Until: now.Add(time.Minute)},
	}
	if got := c.Pauses(now); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
