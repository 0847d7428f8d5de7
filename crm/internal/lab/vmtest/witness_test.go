package vmtest

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// TestSoftdogWithAWitness moves a shared disk between two guests that have only softdog.
func TestSoftdogWithAWitness(t *testing.T) {
	l := newLab(t)
	l.must("up --vm --nodes 2 --witness")
	for _, node := range trio[:2] {
		l.shell(node, hideWatchdog+"\nsync")
	}
	withoutDatabase := strings.NewReplacer(", n3", "", "with  = [pg.Promoted]", "meta { resource-stickiness = 100 }", "after = [pg.promote]", "")
	l.must("copy", l.file("all.hcl", withoutDatabase.Replace(softdogDevice+withWriter(writerBesidePrimary, "data"))), "n1:/root/lab-power.hcl")
	l.shell("n1", "crm -y -F --no-wait apply lab-power.hcl")
	holder := l.awaitWriter(0)
	for _, c := range []struct {
		fault, repair string
		resets        int
	}{
		{"cut NODE", "heal", 0},
		{"exec NODE " + signalDaemon + "STOP", "status", 1},
		{"kill NODE", "boot NODE", 1},
	} {
		l.await("all three machines vote", func() bool {
			s := l.status(holder)
			voters := lists.Filter(s.Cluster.Members, func(m api.Member) bool { return m.Voter && m.State == "up" })
			return len(voters) == 3 && len(s.Pending)+len(s.Fencing) == 0
		})
		victim, writers := holder, len(l.records().Writers)
		other := map[string]string{"n1": "n2", "n2": "n1"}[victim]
		want := [2]int{l.machine(victim).Boots + c.resets, l.machine(other).Boots}
		l.must(strings.ReplaceAll(c.fault, "NODE", victim))
		holder = l.awaitWriter(writers)
		l.must(strings.ReplaceAll(c.repair, "NODE", victim))
		l.must("records")
		if got := [2]int{l.machine(victim).Boots, l.machine(other).Boots}; got != want {
			l.Fatalf("%s: %s and %s have booted %v times, want %v", c.fault, victim, other, got, want)
		}
	}
}
