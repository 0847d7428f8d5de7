package control

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// crowd is a leader with many resources and little room, whose orders the test answers.
type crowd struct {
	t         *testing.T
	c         *Controller
	s         *state.State
	now       time.Time
	decision  *decide.Decision
	decisions int
}

func newCrowd(t *testing.T, resources []policy.Resource) *crowd {
	cfg := DefaultConfig("n1")
	cfg.NodeLimit = 2
	w := &crowd{t: t, c: New(cfg), s: state.New(), now: time.Unix(1_800_000_000, 0)}
	for _, name := range []string{"n1", "n2"} {
		w.apply(state.Command{Join: &state.Join{Node: name, Boot: 1, Incarnation: 1}})
	}
	w.apply(state.Command{SetConfig: &state.SetConfig{Policy: &policy.Config{
		Options: []policy.NVSet{{ID: "options", Pairs: []policy.Pair{{Name: "fencing-enabled", Value: "false"}}}}, Resources: resources,
	}}})
	w.step(Lead{Term: 1})
	return w
}

func primitives(n int) (list []policy.Resource) {
	for i := range n {
		list = append(list, primitive(fmt.Sprintf("r%03d", i)))
	}
	return list
}

func (w *crowd) apply(c state.Command) (out state.Outcome) {
	c.At = w.now.UnixMilli()
	data, err := c.Encode()
	if err != nil {
		w.t.Fatal(err)
	}
	if w.s, out = state.Apply(w.s, state.Entry{Index: w.s.Index + 1, Term: 1, Data: data}); out.Refused != nil {
		w.t.Fatal(out.Refused)
	}
	return out
}

// step shows the controller the present state with an event, and commits what it proposes.
func (w *crowd) step(ev Event) {
	for _, e := range w.c.Step(w.now, Together{Changed{State: w.s}, ev}) {
		switch e := e.(type) {
		case Decided:
			if e.Decision != w.decision {
				w.decision, w.decisions = e.Decision, w.decisions+1
			}
		case Propose:
			w.step(Answered{Tag: e.Tag, Outcome: w.apply(e.Command)})
		}
	}
}

// answer ends the oldest operation in flight, as expected or with a code.
func (w *crowd) answer(rc ...int) *state.Operation {
	var op *state.Operation
	for _, p := range w.s.Pending {
		if op == nil || p.Index < op.Index || p.Index == op.Index && p.ID < op.ID {
			op = p
		}
	}
	rec := policy.OpRecord{RC: int64(append(rc, op.Action.ExpectedRC)[0])}
	w.apply(state.Command{Result: &state.Result{Op: op.ID, Node: op.Node, Incarnation: 1, Resource: op.Action.HistoryID, Record: rec}})
	return op
}

func (w *crowd) finish() {
	for len(w.s.Pending) > 0 {
		w.answer()
		w.step(Tick{})
	}
}

func TestDecisionsDoNotGrowWithTheCluster(t *testing.T) {
	decisions := map[int]int{}
	for _, n := range []int{20, 200} {
		w := newCrowd(t, primitives(n))
		w.finish()
		for _, r := range primitives(n) {
			if on := w.s.WhereRuns()[r.ID]; len(on) != 1 || len(w.s.Nodes[on[0]].History[r.ID].Records) != 2 {
				t.Fatalf("%s runs on %v, and should be started and monitored on one node", r.ID, on)
			}
		}
		decisions[n] = w.decisions
	}
	if decisions[200] != decisions[20] || decisions[20] > 5 {
		t.Errorf("decisions by the number of resources: %v", decisions)
	}
}

func TestOnlyWhatWasForeseenLetsADecisionStand(t *testing.T) {
	on := true
	commit := func(c state.Command) func(*crowd) { return func(w *crowd) { w.apply(c) } }
	for name, x := range map[string]struct {
		happens func(*crowd)
		event   Event
		stands  bool
	}{
		"a result as expected": {happens: func(w *crowd) { w.answer() }, stands: true},
		"alerts were sent":     {happens: func(w *crowd) { w.s = new(*w.s); w.s.Alerted++ }, stands: true},
		"a probe finds it":     {happens: func(w *crowd) { w.answer(0) }},
		"a probe fails":        {happens: func(w *crowd) { w.answer(1) }},
		"a standby":            {happens: commit(state.Command{SetNode: &state.SetNode{Node: "n2", Standby: &on}})},
		"a node joins":         {happens: commit(state.Command{Join: &state.Join{Node: "n3", Boot: 1, Incarnation: 1}})},
		"a node is lost":       {happens: func(w *crowd) { w.apply(state.Command{Lost: &state.Lost{Node: "n2", Boot: 1, Seen: w.s.Index}}) }},
		"a history is dropped": {happens: commit(state.Command{Cleanup: &state.Cleanup{Resource: "r000", Forget: true}})},
		"a field without a topic": {happens: func(w *crowd) {
			w.s = new(*w.s)
			w.s.Unwatched = map[string]bool{"r019": true}
		}},
		"somebody else's probe": {happens: func(w *crowd) {
			op := (&turn{c: w.c, now: w.now}).operation(w.decision.Ready[len(w.decision.Ready)-1])
			w.apply(state.Command{Begin: &state.Begin{Seen: w.s.Index, Ops: []state.Operation{op}}})
		}},
		"the members change":    {event: Members{Nodes: map[string]Presence{"n1": {Boot: 1, Up: true}, "n2": {Boot: 1}}}},
		"an order is uncertain": {event: Answered{Tag: "begin 1", Err: "no answer in time"}},
		"its time is over":      {happens: func(w *crowd) { w.now = w.now.Add(20 * w.c.cfg.StandsFor) }},
	} {
		t.Run(name, func(t *testing.T) {
			w := newCrowd(t, primitives(20))
			w.answer()
			w.step(Tick{})
			if x.happens != nil {
				x.happens(w)
			}
			if x.event == nil {
				x.event = Tick{}
			}
			if w.step(x.event); (w.decisions == 1) != x.stands {
				t.Errorf("%d decisions", w.decisions)
			}
		})
	}
}

// The second member of a group does not wait for as long as a first monitor may.
func TestTheNextStepOfAChainComesSoon(t *testing.T) {
	group := policy.Resource{ID: "g", Kind: policy.Group, Children: []policy.Resource{primitive("a"), primitive("b")}}
	w := newCrowd(t, slices.Insert(primitives(100), 0, group))
	for op := w.answer(); op.Action.Task != policy.TaskStart || op.Action.Resource != "a"; op = w.answer() {
		w.step(Tick{})
	}
	w.step(Tick{})
	w.now = w.now.Add(11 * w.c.cfg.StandsFor)
	w.step(Tick{})
	if !slices.ContainsFunc(w.decision.Ready, func(a policy.Action) bool { return a.Resource == "b" && a.Task == policy.TaskStart }) {
		t.Error("b is not ready a tenth of the decision's life after a has started")
	}
}
