package api

import "testing"

// threeVoters is a daemon that counts its voters.
type threeVoters struct{ *fakeDaemon }

func (f threeVoters) Cluster() Cluster {
	c := f.fakeDaemon.Cluster()
	c.Voters = 3
	return c
}

func TestAStandbySaysThatItsNodeMustNotReboot(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2", "n3")
	f.needed = "n2"
	c := serve(t, threeVoters{f})
	for node, notes := range map[string]int{"n2": 1, "n3": 0} {
		if change, err := c.Node(t.Context(), node, "standby", NodeRequest{}, false); err != nil || len(change.Notes) != notes {
			t.Errorf("%s: %+v, %v", node, change, err)
		}
	}
}
