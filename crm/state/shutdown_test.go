package state

import "testing"

func TestShutdown(t *testing.T) {
	s := New()
	do := func(accepted bool, c Command) {
		t.Helper()
		trial := *s
		trial.Index++
		refused := (&transition{s: &trial, c: &c}).run()
		if (refused == nil) != accepted {
			t.Fatalf("%+v %+v: %v", c.Join, c.SetShutdown, refused)
		} else if accepted {
			s = &trial
		}
	}
	join := func(node string, boot, incarnation uint64, cold bool) Command {
		return Command{Join: &Join{Node: node, Boot: boot, Incarnation: incarnation, Cold: cold}}
	}
	step := func(c SetShutdown) Command { return Command{SetShutdown: &c} }
	want := func(what string, holds bool) {
		t.Helper()
		if !holds {
			t.Fatal(what)
		}
	}
	do(true, join("n1", 1, 1, false))
	do(true, join("n2", 1, 1, false))
	do(false, step(SetShutdown{Cancel: true}))
	do(true, step(SetShutdown{}))
	do(true, step(SetShutdown{Cancel: true}))
	want("a stop that is taken back leaves nobody leaving", s.Shutdown == nil && !s.Nodes["n1"].Leaving)

	do(true, step(SetShutdown{}))
	do(true, join("n2", 1, 2, false))
	want("a node that joins meanwhile leaves too", s.Nodes["n2"].Leaving)
	do(false, step(SetShutdown{Ready: "n2", Incarnation: 1}))
	do(true, step(SetShutdown{Ready: "n2", Incarnation: 2}))
	do(false, step(SetShutdown{Left: []Left{{Node: "n1", Boot: 1}}}))
	do(true, step(SetShutdown{Left: []Left{{Node: "n1", Boot: 1, Seen: s.Index}, {Node: "n2", Boot: 1, Seen: s.Index}}}))
	want("all have left", s.Nodes["n1"].Phase == PhaseDown && s.Shutdown.Ends("n2", 2))
	do(false, join("n2", 1, 2, false))
	do(true, join("n2", 1, 3, false))
	want("the next daemon starts the cluster", s.Shutdown == nil && !s.Nodes["n2"].Leaving)

	do(true, step(SetShutdown{}))
	do(true, join("n2", 2, 4, true))
	want("a cold start forgets the stop", s.Shutdown == nil && !s.Nodes["n2"].Leaving)
}
