package control

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestEchoes: a notification that is wanted again and again is given ever more rarely; some in a
// row are not held up, nor is one that comes much later.
func TestEchoes(t *testing.T) {
	c := New(DefaultConfig("n1"))
	now := time.Unix(1_800_000_000, 0)
	a := policy.Action{ID: "db_notify", Resource: "db:0", Detail: "pre-stop", Node: "n1", Task: policy.TaskNotify}
	given := func(during time.Duration) (times int) {
		for end := now.Add(during); now.Before(end); now = now.Add(30 * time.Millisecond) {
			if turn := (&turn{c: c, now: now}); !turn.repeating(a) {
				turn.told(state.Operation{Action: a})
				times++
			}
		}
		return times
	}
	if n := given(time.Minute); n < freeRepeats || n > 15 {
		t.Errorf("%d times in a minute", n)
	}
	now = now.Add(time.Minute)
	if n := given(100 * time.Millisecond); n != freeRepeats {
		t.Errorf("a minute later: %d times", n)
	}
	for stopped, want := range []int{0, freeRepeats} {
		(&turn{c: c, now: now}).told(state.Operation{Action: policy.Action{Task: policy.TaskStop, Resource: []string{"other", "db:1"}[stopped]}})
		if n := given(30 * time.Millisecond * time.Duration(max(want, 1))); n != want {
			t.Errorf("after stop %d: %d times, want %d", stopped, n, want)
		}
	}
}
