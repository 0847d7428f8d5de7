package control

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// The DC's clock is a day ahead, or a day behind. A move must end after a minute of the cluster's time.
func TestAMoveExpiresByTheClustersTime(t *testing.T) {
	for _, skew := range []time.Duration{24 * time.Hour, -24 * time.Hour} {
		w := three(t, 7, cluster())
		to, s := "n1", *w.s
		if w.on("c") == to {
			to = "n2"
		}
		expiry := w.now.Add(time.Minute).Truncate(time.Second)
		s.Settings.Moves = map[string]state.Move{"c": {Resource: "c", Node: to, Until: expiry.Unix()}}
		up := Presence{Boot: 1, Up: true}
		dc := New(DefaultConfig("n1"))
		dc.SetClockOffset(-skew)
		dc.Step(w.now.Add(skew), Together{Changed{State: &s}, Members{Nodes: map[string]Presence{"n1": up, "n2": up, "n3": up}, Format: 10}})
		ends := func(e Effect) bool { p, ok := e.(Propose); return ok && p.Command.EndMove != nil }
		wakes := func(e Effect) bool { at, ok := e.(WakeAt); return ok && at.At.Equal(expiry.Add(skew)) }
		if effects := dc.Step(w.now.Add(skew), Lead{Term: s.Term}); slices.ContainsFunc(effects, ends) || !slices.ContainsFunc(effects, wakes) {
			t.Errorf("skew %v: the DC does not wait for the expiry: %+v", skew, effects)
		}
		if !slices.ContainsFunc(dc.Step(expiry.Add(skew), Tick{}), ends) {
			t.Errorf("skew %v: the move does not expire", skew)
		}
	}
}
