package sim

import "testing"

// A frozen daemon reads the request of its peer's earlier start after the heartbeats of a later one.
func TestADelayedRequestShutsNobodyOut(t *testing.T) {
	if r, err := Run(t.Context(), Options{Seed: 1420252, Nodes: 2}); err != nil || r.Violation != nil {
		t.Error(err, r.Violation)
	}
}

// In these runs the cluster does right, and the simulator took it for a violation.
func TestNoFalseAlarms(t *testing.T) {
	for story, o := range map[string]Options{
		"a group moves much later, because a probe has banned its address": {Seed: 1403815, Nodes: 2},
		"the same after a monitor's hard error":                            {Seed: 1413392, Nodes: 2},
		"two operators wait for the removal of one machine":                {Seed: 1418261, Nodes: 2},
		"an order to stop the fence device waits in a frozen daemon":       {Seed: 1605259, Nodes: 3},
	} {
		if r, err := Run(t.Context(), o); err != nil || r.Violation != nil {
			t.Errorf("%s: %v, %v", story, err, r.Violation)
		}
	}
}
