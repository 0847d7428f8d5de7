package hosts_test

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
)

// TestNothingStartsBeforeTheFencing: while the fence device refuses, the service
// stays away, however long that takes; when it works again, the service comes
// back by itself.
func TestNothingStartsBeforeTheFencing(t *testing.T) {
	alongside(t)
	c := newCluster(t, 3)
	c.configure(`failure-timeout = "1s"`, group())
	active := c.awaitOn(time.Now(), 30*time.Second)
	c.await("all is quiet", 20*time.Second, c.settled)
	c.faulty.SetFault(active, hostagent.Fault{Refuse: true})
	killed := time.Now()
	if err := c.lab.Kill(active); err != nil {
		t.Fatal(err)
	}
	s := c.await("three attempts to fence have failed", 30*time.Second, func(s *api.Status) bool {
		for _, f := range s.Fencing {
			if f.Target == active && f.Attempt >= 3 && f.LastError != "" {
				return true
			}
		}
		return false
	})
	t.Logf("%s killed, and its fence device refuses: %s after %s", active, s.Fencing[0].LastError, ms(time.Since(killed)))
	for _, span := range c.seen.Spans() {
		if span.Host != active && span.First.After(killed) {
			t.Errorf("%v was started on %s without a fencing", span.Subject, span.Host)
		}
	}
	c.faulty.SetFault(active, hostagent.Fault{})
	mended := time.Now()
	next := c.awaitOn(mended, 60*time.Second, active)
	c.fencedFirst(active, mended)
	t.Logf("the device works again: %s answers %s later", next, ms(time.Since(mended)))
	c.await(active+" is back", 40*time.Second, c.settled)
	c.neverTwo()
}

// TestTwoWithoutAWorkingDevice: the last of two takes nothing over while the fence
// device refuses, and everything when it works again.
func TestTwoWithoutAWorkingDevice(t *testing.T) {
	alongside(t)
	c := newCluster(t, 2)
	c.configure(`failure-timeout = "1s"`, group())
	active := c.awaitOn(time.Now(), 30*time.Second)
	c.await("both may take over", 40*time.Second, c.readyToTakeOver)
	passive := map[string]string{"n1": "n2", "n2": "n1"}[active]

	c.faulty.SetFault(active, hostagent.Fault{Refuse: true})
	killed := time.Now()
	if err := c.lab.Kill(active); err != nil {
		t.Fatal(err)
	}
	mustExec(t, c.lab, passive, "timeout", "40", "sh", "-c",
		"until [ $(journalctl -u holdfast | grep -c 'this node stays without quorum') -ge 2 ]; do sleep 0.1; done")
	t.Logf("%s killed, and its fence device refuses: two attempts have failed after %s", active, ms(time.Since(killed)))
	for _, span := range c.seen.Spans() {
		if span.Host == passive {
			t.Errorf("%v was started on %s without a fencing", span.Subject, span.Host)
		}
	}
	c.faulty.SetFault(active, hostagent.Fault{})
	mended := time.Now()
	c.awaitOn(mended, 60*time.Second, active)
	c.fencedFirst(active, mended)
	t.Logf("the device works again: %s answers %s later", passive, ms(time.Since(mended)))
	c.await("both are members", 60*time.Second, c.settled)
	c.neverTwo()
}

// The active node would win the race of the fencings, and then serve nobody.
func TestOfTwoTheOneThatLocksItselfOutLoses(t *testing.T) {
	activeNodeLoses(t, "nft", "add table inet filter; add chain inet filter input { type filter hook input priority 0; policy drop; }")
}

func TestOfTwoTheOneWithoutACarrierLoses(t *testing.T) {
	activeNodeLoses(t, "ip", "link", "set", "eth0", "down")
}

// activeNodeLoses breaks the network of the active one of two nodes with a command.
func activeNodeLoses(t *testing.T, command ...string) {
	alongside(t)
	c := newCluster(t, 2)
	c.configure("", group())
	active := c.awaitOn(time.Now(), 30*time.Second)
	c.await("both may take over", 40*time.Second, c.readyToTakeOver)
	broken := time.Now()
	mustExec(t, c.lab, active, command...)
	next := c.awaitOn(broken, 10*time.Second, active)
	c.fencedFirst(active, broken)
	if c.faulty.Asked(next) > 0 {
		t.Errorf("the healthy node %s was fenced", next)
	}
	c.neverTwo()
}
