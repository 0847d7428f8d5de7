package daemon

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/membership/core"
)

func TestWithoutQuorumASilentMemberIsShownAsLost(t *testing.T) {
	for _, c := range []struct {
		quorum bool
		silent time.Duration
		want   core.State
	}{
		{true, 2 * time.Hour, core.StateSuspect}, // the leader decides
		{false, time.Minute, core.StateSuspect},
		{false, 2 * time.Hour, core.StateLost},
		{false, -time.Minute, core.StateLost}, // it is heard, so it is suspect for not hearing this node
	} {
		m := core.MemberView{State: core.StateSuspect, LastHeard: time.Now().Add(-c.silent)}
		if got := stateOf(core.View{Quorum: c.quorum, FailureTimeout: time.Hour}, m); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
