package dashboard

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// What is replayed for a moment is what the status said then, also when the events before some
// point have been forgotten.
func TestReplayEqualsTheStatusOfThen(t *testing.T) {
	c := newCluster(t, 3)
	c.configure("shop.hcl", shop, "")
	feed := c.pages.server.Feed()
	random := rand.New(rand.NewPCG(3, 4))
	then := map[int]*api.Status{} // by the last event
	for range 30 {
		on, node := random.IntN(3) == 0, fmt.Sprintf("n%d", 1+random.IntN(3))
		role := map[bool]string{true: "Stopped"}[on]
		commands := []state.Command{
			{SetNode: &state.SetNode{Node: node, Standby: &on}},
			{SetResource: &state.SetResource{Resource: []string{"shop", "back", "caches", "mailer"}[random.IntN(4)], TargetRole: &role}},
		}
		if _, err := c.Propose(t.Context(), commands[random.IntN(2)]); err != nil {
			t.Fatal(err)
		}
		events, _ := feed.Events(0)
		then[len(events)-1] = feed.Status()
	}
	events, _ := feed.Events(0)
	for at, status := range then {
		for _, forgotten := range []int{0, at / 2, at} {
			for i, n := range knownAfter(events[forgotten:], at-forgotten, feed.Status()) {
				var got, want []string
				for _, r := range n.Resources {
					got = append(got, r.Name)
				}
				for _, instance := range status.Nodes[i].Resources {
					want = append(want, state.BaseName(instance))
				}
				if slices.Sort(want); !slices.Equal(got, want) || forgotten == 0 && (n.Word == "Standby") != status.Nodes[i].Standby {
					t.Errorf("after event %d, %d forgotten: %s is %s with %v, want %v", at, forgotten, n.Name, n.Word, got, want)
				}
			}
		}
	}
}

func TestALostNodeKeepsItsResourcesUntilItIsFenced(t *testing.T) {
	events := []history.Event{
		{Kind: history.Resource, Node: "n1", Resource: "db:0", Task: "promote"},
		{Kind: history.Node, Node: "n1", What: "node n1 is lost", Turn: history.Lost},
		{Kind: history.Fencing, Node: "n1", Task: "reboot", What: "reboot of node n1 ordered"},
		{Kind: history.Fencing, Node: "n1", Task: "reboot", What: "reboot of node n1 confirmed", Turn: history.Fenced},
		{Kind: history.Node, Node: "n1", What: "node n1 joined the cluster", Turn: history.Joined},
	}
	for at, want := range []string{"Online [{db promoted}]", "Lost [{db promoted}]", "Lost [{db promoted}]", "Fenced []", "Online []"} {
		n := knownAfter(events, at, &api.Status{})[0]
		if got := fmt.Sprint(n.Word, " ", n.Resources); got != want {
			t.Errorf("after %q: %s, want %s", events[at].What, got, want)
		}
	}
}
