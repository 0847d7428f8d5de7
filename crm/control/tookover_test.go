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
