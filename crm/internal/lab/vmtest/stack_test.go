package vmtest

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func stackFile(t *testing.T) string {
	return filepath.Join(testenv.Root(t), "examples/lab-vm/stack.hcl")
}

// TestStackSurvivesFaults runs a shared file system, an address and a systemd unit on three machines.
// No fault may lose a synced record or cause two writers, and the cluster must recover without help.
// The last step shows that the observer would notice: it makes the fence device lie.
func TestStackSurvivesFaults(t *testing.T) {
	l := newLab(t)
	began := time.Now()
	l.must("up --vm")
	testenv.Within(t, "crm lab up --vm", time.Since(began), time.Minute)
	for _, node := range []string{"n1", "n2", "n3"} {
		l.shell(node, "mkdir /srv/data; sync /srv")
	}
	// A user's cluster block must replace that of the lab.
	l.must("apply -y", stackFile(t), l.file("cluster.hcl", fmt.Sprintf("cluster %q { failure-timeout = \"15s\" }\n", l.name)))
	active := l.awaitService(0)

	for _, fault := range []string{"kill", "panic", "pause"} {
		l.step(fault, func(l testLab) {
			victim, boots, writers := active, l.machine(active).Boots, len(l.records().Writers)
			l.must(fault, victim)
			active = l.awaitService(writers)
			if l.machine(victim).Boots == boots {
				l.Errorf("%s was not fenced", victim)
			}
		})
	}
	l.step("power cut of all nodes", func(l testLab) {
		writers := len(l.records().Writers)
		l.must("kill n1 n2 n3")
		l.must("boot")
		active = l.awaitService(writers)
	})
	l.step("fencing lies", func(l testLab) {
		writers := len(l.records().Writers)
		l.must("fencing lies", active)
		l.must("pause", active)
		l.must("cut", active) // so that it does not learn of its fencing when it resumes
		successor := l.awaitWriter(writers)
		l.must("resume", active)
		l.await("the observer sees both writers", func() bool { return len(l.records().Overlaps) > 0 })
		l.Log(l.expect(1, "^TWO WRITERS: "+active+" .* after "+successor, "records"))
	})
}

// awaitService waits for a new writer and a complete cluster, and checks the records and the address.
// It returns the active node.
func (l testLab) awaitService(knownWriters int) string {
	l.Helper()
	node := l.awaitWriter(knownWriters)
	daemon := api.NewClient(l.machine(node).DaemonSocket)
	defer daemon.Close()
	l.await("all nodes are online and vote", func() bool {
		s, err := daemon.Status(l.Context())
		return err == nil && len(s.Nodes) == len(s.Cluster.Members) && len(s.Fencing) == 0 && !slices.ContainsFunc(s.Nodes, func(n api.Node) bool { return !n.Online || !n.Voter })
	})
	active := l.awaitWriter(knownWriters)
	l.must("exec client ping -c1 -w60 10.77.0.100")
	l.expect(0, `10\.77\.0\.100/24`, "exec "+active+" ip -brief address")
	l.Log(l.expect(0, "^OK: no records were lost, and no file had concurrent writers$", "records"))
	return active
}
