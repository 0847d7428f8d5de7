package fencing

import (
	"testing"
	"time"
)

func TestOnlyAPowerSwitchProvesThatANodeIsOffAlready(t *testing.T) {
	for _, c := range []struct {
		agent   string
		actions []Action
		status  Outcome
		proves  bool
	}{
		{"ipmi", []Action{On, Off, Status}, IsOff, true},
		{"ipmi", []Action{On, Off, Status}, IsOn, false},
		{"ipmi", []Action{On, Off}, IsOff, false},
		{"sbd", []Action{Off, Status}, IsOff, false},
		{"fence_sbd", []Action{On, Off, Status}, IsOff, false},
	} {
		now := time.Unix(1000, 0)
		levels, _ := Plan("n2", []Device{{Name: "d", Agent: c.agent, Targets: []string{"n2"}, Abilities: Abilities{Known: true, Actions: c.actions}}}, nil, nil, Off)
		o := New(Spec{ID: "f", Target: "n2", Boot: 1, Action: Off, Levels: levels, StatusOnly: true}, now)
		for _, effect := range o.Step(now, Tick{}) {
			if run, ok := effect.(RunDevice); ok && run.Action != Status {
				t.Errorf("%+v: %v", c, run)
			} else if ok {
				o.Step(now, DeviceResult{Attempt: run.Attempt, Outcome: c.status})
			}
		}
		if _, proved := o.Receipt(); proved != c.proves || len(levels) != 1 {
			t.Errorf("%+v: %v", c, o)
		}
	}
}
