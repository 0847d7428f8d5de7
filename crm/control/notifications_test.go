package control

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestTheSurvivorOfATakeoverIsToldOfTheDemotionAndTheStop(t *testing.T) {
	for _, x := range []struct {
		primary string
		late    time.Duration
		want    []string
	}{
		{"n2", 0, []string{"pre-demote", "post-demote", "pre-stop", "post-stop", "pre-promote", "promote", "post-promote"}},
		{"n1", 0, []string{"pre-stop", "post-stop"}},
		{"n1", time.Minute, nil},
	} {
		w := newWorld(t, 4, withPromotable(cluster(), "true"), "n1", "n2")
		w.run(10 * time.Second)
		w.score(x.primary, "10")
		w.run(10 * time.Second)
		w.score(map[string]string{"n1": "n2", "n2": "n1"}[x.primary], "5")

		s, now, c := w.s, w.now.Add(x.late), New(DefaultConfig("n1"))
		var queue []state.Command
		step := func(ev Event) {
			for _, e := range c.Step(now, ev) {
				if p, ok := e.(Propose); ok && p.Command.Begin != nil {
					queue = append(queue, p.Command)
				}
			}
		}
		apply := func(cmd state.Command) state.Outcome {
			cmd.At, cmd.Term = w.now.UnixMilli(), 0
			data, err := cmd.Encode()
			if err != nil {
				t.Fatal(err)
			}
			var out state.Outcome
			s, out = state.Apply(s, state.Entry{Index: s.Index + 1, Term: s.Term, Data: data})
			if out.Refused != nil {
				t.Fatal(out.Refused)
			}
			return out
		}
		step(Changed{State: s})
		apply(state.Command{By: "n1", TakeOver: &state.TakeOver{Receipt: fencing.Receipt{Target: "n2", Boot: s.Nodes["n2"].Boot, Action: fencing.Off, Class: fencing.Power}}})
		step(Changed{State: s})
		step(Lead{Term: s.Term})
		var got []string
		for ; len(queue) > 0; queue = queue[1:] {
			tag, out := c.ordering.tag, apply(queue[0])
			step(Together{Changed{State: s}, Answered{Tag: tag, Outcome: out}})
			for _, id := range out.Ops {
				op := s.Pending[id]
				switch a := op.Action; a.Task {
				case policy.TaskNotify:
					got = append(got, a.Detail)
				case policy.TaskPromote:
					got = append(got, a.Task)
				}
				apply(state.Command{Result: &state.Result{Op: id, Node: "n1", Incarnation: op.Incarnation, Record: policy.OpRecord{RC: int64(op.Action.ExpectedRC)}}})
			}
			step(Changed{State: s})
		}
		if !slices.Equal(got, x.want) {
			t.Errorf("%s was promoted, %v later: %q, want %q", x.primary, x.late, got, x.want)
		}
	}
}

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
