package control

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The daemon of a node in maintenance ends and comes back. That node has the promoted instance and its
// address c, and a group elsewhere is ordered after both. Nothing is stopped, started or promoted.
func TestADaemonPausesInMaintenance(t *testing.T) {
	for _, replicas := range []string{"5", "-1"} {
		c := withPromotable(cluster(), "false")
		c.Constraints = []policy.Constraint{
			{Colocation: &policy.Colocation{ID: "with", Resource: "c", With: "ms", WithRole: "Promoted", Score: "INFINITY"}},
			{Order: &policy.Order{ID: "c-ms", First: "ms", FirstAction: policy.TaskPromote, Then: "c", ThenAction: policy.TaskStart}},
			{Order: &policy.Order{ID: "g-ms", First: "ms", FirstAction: policy.TaskPromote, Then: "g", ThenAction: policy.TaskStart}},
			{Order: &policy.Order{ID: "g-c", First: "c", Then: "g"}},
			{Location: &policy.Location{ID: "g-n3", Resource: "g", Node: "n3", Score: "50"}},
		}
		w := three(t, 1, c)
		w.score("n2", "10")
		w.score("n1", replicas)
		w.score("n3", replicas)
		w.run(20 * time.Second)
		changes := func() (count int) {
			for _, task := range []string{"start", "stop", "promote", "demote"} {
				for _, call := range w.calls(task) {
					if call[3:] != "fence" {
						count++
					}
				}
			}
			return count
		}
		before := changes()
		w.apply(state.Command{By: "test", SetNode: &state.SetNode{Node: "n2", Maintenance: new(true)}})
		w.run(5 * time.Second)
		h := w.hosts["n2"]
		h.leaving = true
		w.apply(state.Command{By: "n2", Leave: &state.Leave{Node: "n2"}})
		w.run(15 * time.Second)
		if len(w.s.Nodes["n2"].Kept) == 0 {
			w.fail("n2 has left nothing running")
		}
		if n := w.s.Nodes["n1"]; n.History["p"].Records["p_monitor_10000"].Ended || n.History["p"].Records["p_monitor_10000"].CallID == 0 {
			w.fail("the replica is not monitored while its promotion is held")
		}
		h.agent.Script("p", agents.Monitor, fake.Answer{Code: agents.RunningMaster, Delay: 3 * time.Second})
		h.leaving = false
		w.restartDaemon("n2")
		w.run(20 * time.Second)
		if changes() != before || len(w.s.Nodes["n2"].Unseen) > 0 {
			w.fail("replicas with the score %s: %d changes", replicas, changes()-before)
		}
	}
}
