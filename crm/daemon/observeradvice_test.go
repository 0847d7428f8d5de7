package daemon

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/membership/core"
)

func TestAnObserverDoesNotWaitToContinueAlone(t *testing.T) {
	members := []core.MemberView{{Name: "n1", Voter: true}, {Name: "n2", Voter: true}, {Name: "far", Observer: true}}
	for self, want := range map[string]api.Alone{"n1": api.AloneWaiting, "far": ""} {
		if got := alone(core.View{SelfName: self, Waiting: true, Members: members}, 2); got != want {
			t.Errorf("%s: %q, want %q", self, got, want)
		}
	}
}
