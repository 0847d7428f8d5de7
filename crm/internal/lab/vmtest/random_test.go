package vmtest

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"
)

var (
	faultSeed = flag.Uint64("fault-seed", uint64(time.Now().Unix()), "seed of TestRandomFaults")
	faultTime = flag.Duration("fault-time", 30*time.Minute, "how long TestRandomFaults breaks each cluster")
)

// randomFaults each end with the hardware working again. None gives the cluster a command.
var randomFaults = []struct {
	name   string
	inject func(l testLab, node string, all []string)
}{
	{"power cut", func(l testLab, node string, _ []string) { l.awaitFencing("kill", node) }},
	{"panic", func(l testLab, node string, _ []string) { l.awaitFencing("panic", node) }},
	{"pause", func(l testLab, node string, _ []string) { l.awaitFencing("pause", node) }},
	{"revert", func(l testLab, node string, _ []string) { l.revert(node) }},
	{"lost carrier", func(l testLab, node string, _ []string) {
		l.awaitFencing("exec", node, "ip", "link", "set", "eth0", "down")
	}},
	{"frozen daemon", func(l testLab, node string, _ []string) {
		l.awaitFencing("exec", node, "systemctl", "kill", "--kill-whom=main", "--signal=STOP", "holdfast")
	}},
	{"wrong clock during a power cut", func(l testLab, node string, _ []string) {
		l.must("clock --offset 24h", node)
		l.awaitFencing("kill", node)
		l.awaitService(0)
		l.must("clock --offset 0", node)
	}},
	{"power cut of all nodes", func(l testLab, _ string, all []string) {
		l.must("kill", all...)
		l.must("boot")
	}},
}

// TestRandomFaults breaks two and then three machines. After each fault the service must return without an
// operator, with all records and one writer. A seed repeats the sequence of faults.
func TestRandomFaults(t *testing.T) {
	t.Logf("repeat with -fault-seed %d", *faultSeed)
	for _, all := range [][]string{{"n1", "n2"}, {"n1", "n2", "n3"}} {
		t.Run(strconv.Itoa(len(all)), func(t *testing.T) {
			l, random := newLab(t), rand.New(rand.NewPCG(*faultSeed, uint64(len(all))))
			l.must("up --vm --nodes", strconv.Itoa(len(all)), stackFile(t))
			active := l.awaitService(0)
			for _, node := range all {
				l.shell(node, "sync")
				l.must("snapshot", node)
			}
			for began := time.Now(); time.Since(began) < *faultTime && !t.Failed(); {
				fault, node := randomFaults[random.IntN(len(randomFaults))], all[random.IntN(len(all))]
				if random.IntN(2) == 0 {
					node = active
				}
				l.step(fmt.Sprintf("%s on %s", fault.name, node), func(l testLab) {
					fault.inject(l, node, all)
					synced := l.records().Synced
					l.await("records are synced", func() bool { return l.records().Synced > synced+5 })
					active = l.awaitService(0)
				})
			}
		})
	}
}

// awaitFencing runs a lab command on a node, and waits until the cluster has rebooted that node.
func (l testLab) awaitFencing(verb, node string, args ...string) {
	boots := l.machine(node).Boots
	l.must(verb+" "+node, args...)
	l.await(node+" is fenced", func() bool { return l.machine(node).Boots > boots })
}
