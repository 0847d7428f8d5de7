package state

// weighedTopic is where [State.Changed] has the last command with a Weighed index.
const weighedTopic = "weighed"

// Overtakes says whether a command that was found harmless at an index has to be judged again.
//
// Invariant: of commands that were judged on the same state, one takes effect. Two drains that each
// leave a server may together leave none.
func (s *State) Overtakes(weighed uint64) bool {
	return weighed != 0 && max(s.Changed[weighedTopic], s.Changed["config"]) > weighed
}

func (t *transition) runWeighed() *Refusal {
	if t.s.Overtakes(t.c.Weighed) {
		return refuse(Stale, "another change came first, and this one was judged without it")
	}
	if t.c.Weighed != 0 {
		t.touch(weighedTopic)
	}
	return t.runOnce()
}
