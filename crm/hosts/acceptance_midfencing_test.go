package hosts_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
)

// killDaemon ends a host's daemon, and only that: the agents that it runs go on, and
// systemd starts the next one.
func (c *cluster) killDaemon(host string) {
	c.t.Helper()
	mustExec(c.t, c.lab, host, "systemctl", "kill", "-s", "KILL", "--kill-who=main", "holdfast.service")
}

// awaitLogged waits until a host's daemons have logged a line that matches.
func (c *cluster) awaitLogged(host, pattern string, since time.Time) {
	c.t.Helper()
	mustExec(c.t, c.lab, host, "timeout", "40", "sh", "-c",
		fmt.Sprintf("until journalctl -u holdfast --since=@%d | grep -q '%s'; do sleep 0.1; done", since.Unix(), pattern))
}

// awaitAsked waits until the fence device was asked once more to switch a host.
func (c *cluster) awaitAsked(host string, before int) {
	c.t.Helper()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for ends := time.After(40 * time.Second); c.faulty.Asked(host) <= before; {
		select {
		case <-tick.C:
		case <-ends:
			c.t.Fatalf("nobody asks the device to switch %s", host)
		}
	}
}

// moveTo moves the service, unless it is there.
func (c *cluster) moveTo(host string) {
	c.t.Helper()
	began := time.Now()
	if on := c.awaitOn(began, 30*time.Second); on != host {
		mustExec(c.t, c.lab, host, "crm", "-y", "resource", "move", "service", host)
		if now := c.awaitOn(began, 20*time.Second, on); now != host {
			c.t.Fatalf("the service was moved to %s and is on %s", host, now)
		}
	}
}

// awaitOff waits until a host is switched off, and says when that was.
func (c *cluster) awaitOff(host string, limit time.Duration) time.Time {
	c.t.Helper()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for ends := time.After(limit); c.lab.On(host); {
		select {
		case <-tick.C:
		case <-ends:
			c.t.Fatalf("%s was not switched off within %v", host, limit)
		}
	}
	return time.Now()
}

// TestTwoKilledInTheMiddleOfAFencing: of two nodes one is lost, and the daemon of the
// other one dies while a slow device is at work. The next daemon has no right to take
// over, so it needs the lost node, and has it switched on. Once that one is back, what
// the earlier daemon began must hold nothing back, however long the device takes to
// end it.
func TestTwoKilledInTheMiddleOfAFencing(t *testing.T) {
	alongside(t)
	c := newCluster(t, 2)
	c.configure(`failure-timeout = "1s"`, group())
	lost := c.awaitOn(time.Now(), 30*time.Second)
	left := c.another(lost)

	before := 0 // how often the device had been asked
	// fenceNow kills a node, and then the daemon that fences it.
	fenceNow := func(slow time.Duration) (asked time.Time) {
		c.await("both may take over", 60*time.Second, c.readyToTakeOver)
		c.moveTo(lost)
		c.faulty.SetFault(lost, hostagent.Fault{Slow: hostagent.Span(slow)})
		before = c.faulty.Asked(lost)
		c.kill(lost)
		c.awaitAsked(lost, before)
		asked = time.Now()
		c.killDaemon(left)
		return asked
	}
	// takenOver says that the other one has the service after a confirmed fencing.
	takenOver := func(since time.Time) {
		c.awaitOn(since, 30*time.Second, lost)
		record := c.fencedFirst(lost, since)
		t.Logf("%s lost again: fenced by %s after %s; %s answers after %s", lost, record.Executor, ms(record.Ended.Sub(since)), left, ms(time.Since(since)))
	}

	const late = 30 * time.Second
	asked := fenceNow(late)
	c.faulty.SetFault(lost, hostagent.Fault{}) // what was asked before still takes its time
	c.await("the lost one was switched on, and is a member", late, c.readyToTakeOver)
	t.Logf("the daemon of %s was killed while it shot at %s: both are members after %s", left, lost, ms(time.Since(asked)))
	c.moveTo(lost)
	takenOver(c.awaitOff(lost, late))

	// Now the device is also slow to switch on, and somebody presses the button.
	const slow = 50 * time.Second
	asked = fenceNow(slow)
	c.awaitAsked(lost, before+1) // to switch it on
	c.faulty.SetFault(lost, hostagent.Fault{})
	c.boot(lost)
	c.await("both may take over", 20*time.Second, c.readyToTakeOver)
	c.moveTo(lost)
	again := time.Now()
	c.kill(lost)
	takenOver(again)
	if time.Since(asked) > slow {
		t.Errorf("the earlier daemon's calls had ended by then: nothing is known about what they hold back")
	}
	c.pass(time.Until(asked.Add(slow + 5*time.Second))) // and now they hit
	c.await("all is well", 60*time.Second, c.readyToTakeOver)
	c.neverTwo()
}

// TestKilledInTheMiddleOfAFencing: of three nodes one is lost, and the daemon of the
// controller dies while the fencing is under way, alone or with the one that carries
// it out.
func TestKilledInTheMiddleOfAFencing(t *testing.T) {
	alongside(t)
	c := newCluster(t, 3)
	c.configure(`failure-timeout = "1s"`, group())
	active := c.awaitOn(time.Now(), 30*time.Second)
	for _, both := range []bool{false, true} {
		c.await("all vote", 60*time.Second, c.whole)
		c.faulty.SetFault(active, hostagent.Fault{Slow: hostagent.Span(4 * time.Second)})
		killed := time.Now()
		c.kill(active)
		var executor string
		s := c.await("the fencing is under way", 20*time.Second, func(s *api.Status) bool {
			i := slices.IndexFunc(s.Fencing, func(f api.Fencing) bool { return f.Target == active && f.Running })
			if i >= 0 {
				executor = s.Fencing[i].Executor
			}
			return i >= 0
		})
		c.awaitLogged(executor, "running fence device.*target="+active+".*power.off", killed)
		victims := []string{s.Cluster.Leader}
		if both && executor != s.Cluster.Leader {
			victims = append(victims, executor)
		}
		for _, host := range victims {
			c.killDaemon(host)
		}
		next := c.awaitOn(killed, 60*time.Second, active)
		record := c.fencedFirst(active, killed)
		t.Logf("%s killed, and the daemons of %v while %s fenced it: fenced by %s after %s; %s answers after %s",
			active, victims, executor, record.Executor, ms(record.Ended.Sub(killed)), next, ms(c.outage(killed.Add(-100*time.Millisecond))))
		c.faulty.SetFault(active, hostagent.Fault{})
		c.await(active+" is back", 60*time.Second, c.settled)
		c.welcome(active)
		active = next
	}
	c.neverTwo()
}
