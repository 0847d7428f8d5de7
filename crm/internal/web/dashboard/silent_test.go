package dashboard

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
)

func TestANodeThatOthersHearIsNotSilentForLong(t *testing.T) {
	now := time.Now()
	for _, x := range []struct {
		quorum bool
		since  time.Duration
		silent int
	}{{true, time.Second, 1}, {true, 7 * time.Second, 1}, {true, 9 * time.Second, 0}, {false, time.Minute, 1}} {
		c := api.Cluster{Self: "n1", Quorum: x.quorum, FailureTimeout: 3 * time.Second}
		c.Members = []api.Member{{Name: "n2", State: "suspect", LastHeard: now.Add(-x.since)}}
		if got := silentNodes(c, now); len(got) != x.silent {
			t.Errorf("%+v: %q", x, got)
		}
	}
}
