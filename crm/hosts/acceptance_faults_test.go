package hosts_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
)

// a fault befalls a cluster of three whose service runs on one host. It ends when
// the host, the network and the fence device are well again.
type fault struct {
	name   string
	usual  int // repetitions beside other tests
	harms  bool
	strike func(c *cluster, active string)
}

// TestFaults lets one thing after another go wrong while a client writes: nothing
// is ever on two hosts, nothing acknowledged is lost, and it all runs again.
func TestFaults(t *testing.T) {
	alongside(t)
	c, whole := newCluster(t, 3), t
	c.configure("", group())
	c.awaitOn(time.Now(), 30*time.Second)
	for _, f := range []fault{
		{"a host dies", 0, true, func(c *cluster, _ string) {
			c.kill(c.lab.Hosts()[rand.IntN(3)])
		}},
		{"all lose power and come back one by one", 1, true, (*cluster).blackout},
		{"the active host hears nobody", 1, true, func(c *cluster, active string) {
			c.cut(10*time.Second, hosts.Cut{To: active, Link: hosts.AllLinks})
		}},
		{"nobody hears the active host", 0, true, func(c *cluster, active string) {
			c.cut(10*time.Second, hosts.Cut{From: active, Link: hosts.AllLinks})
		}},
		{"the active host and another one do not hear each other", 0, true, func(c *cluster, active string) {
			other := c.another(active)
			c.cut(10*time.Second, hosts.Cut{From: active, To: other, Link: hosts.AllLinks}, hosts.Cut{From: other, To: active, Link: hosts.AllLinks})
		}},
		{"a fifth of all packets is lost", 0, false, func(c *cluster, _ string) {
			var lossy []hosts.Cut
			for _, h := range c.lab.Hosts() {
				lossy = append(lossy, hosts.Cut{From: h, Link: hosts.AllLinks, Loss: 20})
			}
			c.cut(10*time.Second, lossy...)
		}},
		{"the daemon stands still for a moment", 1, false, func(c *cluster, active string) { c.freeze(active, 2*time.Second) }},
		{"the daemon stands still for long", 0, true, func(c *cluster, active string) { c.freeze(active, 10*time.Second) }},
		{"the fence device answers late", 0, true, func(c *cluster, active string) {
			c.faulty.SetFault(active, hostagent.Fault{Late: hostagent.Span(5 * time.Second)})
			c.kill(active)
			c.pass(10 * time.Second)
			c.faulty.SetFault(active, hostagent.Fault{})
		}},
		{"a host is off and on again at once", 1, true, func(c *cluster, active string) {
			c.kill(active)
			c.boot(active)
		}},
		{"the controller dies while a service moves", 1, true, func(c *cluster, active string) {
			dc := c.await("a status", 10*time.Second, c.settled).Cluster.Leader
			mustExec(c.t, c.lab, dc, "crm", "-y", "--no-wait", "resource", "move", "service", c.another(active))
			c.pass(rand.N(300 * time.Millisecond))
			c.kill(dc)
		}},
	} {
		runs := f.usual
		if full() {
			runs = 20
		}
		t.Run(strings.ReplaceAll(f.name, " ", "-"), func(t *testing.T) {
			if runs == 0 {
				t.Skip("left out: HOLDFAST_ACCEPTANCE=full runs it")
			}
			c.t = t
			defer func() { c.t = whole }()
			c.suffer(f, runs)
		})
	}
	c.neverTwo()
}

// suffer repeats a fault and says what came of it.
func (c *cluster) suffer(f fault, runs int) {
	c.t.Helper()
	defer c.explain()
	var outages []time.Duration
	fenced, written := 0, 0
	for range runs {
		c.await("all vote before "+f.name, 60*time.Second, c.whole)
		active := c.awaitOn(time.Now(), 30*time.Second)
		began := time.Now()
		client := c.write()
		f.strike(c, active)
		s := c.await("all is quiet again after "+f.name, 2*time.Minute, func(s *api.Status) bool {
			for _, host := range c.lab.Hosts() {
				if !c.lab.On(host) {
					return false // that it is off may not be known yet
				}
			}
			return c.settled(s)
		})
		written += client.check()
		c.awaitOn(time.Now(), 30*time.Second)
		outages = append(outages, c.outage(began))
		for _, record := range s.FenceLog {
			if record.OK && record.Begun.After(began) {
				fenced++
				c.t.Logf("%s was fenced by %s: %s", record.Target, record.Executor, record.Reason)
				if !f.harms && full() {
					c.t.Errorf("%s, and %s was fenced: %s", f.name, record.Target, record.Reason)
				}
			}
		}
		for _, name := range c.lab.Hosts() {
			c.welcome(name)
		}
		c.neverTwo()
	}
	c.t.Logf("%s, %d times: %d hosts fenced, %d writes acknowledged and none lost, the service away for %s (median) and %s (most)",
		f.name, runs, fenced, written, ms(median(outages)), ms(slices.Max(outages)))
}

// pass lets time pass: a fault lasts.
func (c *cluster) pass(d time.Duration) { <-time.After(d) }

func (c *cluster) kill(name string) {
	c.t.Helper()
	if err := c.lab.Kill(name); err != nil {
		c.t.Fatal(err)
	}
}

// boot switches a host on. If that takes long, the others fence it meanwhile, and
// switch it on again.
func (c *cluster) boot(name string) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := c.lab.Boot(ctx, name); err != nil {
		c.t.Logf("%s: %v", name, err)
	}
}

// blackout is a power cut of all, after which they come back in any order.
func (c *cluster) blackout(string) {
	names := slices.Clone(c.lab.Hosts())
	rand.Shuffle(len(names), func(i, k int) { names[i], names[k] = names[k], names[i] })
	for _, name := range names {
		c.kill(name)
	}
	for _, name := range names {
		c.boot(name)
		c.pass(rand.N(3 * time.Second))
	}
}

// another host, chosen by chance.
func (c *cluster) another(name string) string {
	others := slices.DeleteFunc(slices.Clone(c.lab.Hosts()), func(h string) bool { return h == name })
	return others[rand.IntN(len(others))]
}

// cut drops packets for a while.
func (c *cluster) cut(d time.Duration, cuts ...hosts.Cut) {
	c.t.Helper()
	if err := c.lab.AddCuts(cuts...); err != nil {
		c.t.Fatal(err)
	}
	c.pass(d)
	for _, name := range c.lab.Hosts() {
		if err := c.lab.Heal(name); err != nil {
			c.t.Fatal(err)
		}
	}
}

// freeze stops a host's daemon, and lets it go on if the host was not fenced.
func (c *cluster) freeze(name string, d time.Duration) {
	c.t.Helper()
	mustExec(c.t, c.lab, name, "systemctl", "kill", "--kill-whom=main", "--signal=SIGSTOP", "holdfast")
	c.pass(d)
	if c.lab.On(name) {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		_, _ = c.lab.Exec(ctx, name, "systemctl", "kill", "--kill-whom=main", "--signal=SIGCONT", "holdfast") // it may be booting
	}
}

// writer changes the cluster's state while a fault lasts, and remembers what was
// acknowledged.
type writer struct {
	c     *cluster
	end   context.CancelFunc
	ended sync.WaitGroup
	acked []string
	tried int
}

func (c *cluster) write() *writer {
	ctx, cancel := context.WithCancel(context.Background())
	c.t.Cleanup(cancel)
	w := &writer{c: c, end: cancel}
	w.ended.Go(func() {
		tick := time.NewTicker(200 * time.Millisecond)
		defer tick.Stop()
		for ctx.Err() == nil {
			name := fmt.Sprintf("written-%d", w.tried)
			w.tried++
			if host := c.lab.Hosts()[w.tried%3]; c.lab.On(host) && w.set(ctx, host, name, &name) == nil {
				w.acked = append(w.acked, name)
			}
			<-tick.C
		}
	})
	return w
}

func (w *writer) set(ctx context.Context, host, name string, value *string) error {
	client := w.c.client(host)
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	_, err := client.SetAttribute(ctx, api.Attribute{Name: name, Lasting: true, Value: value})
	return err
}

// check ends the writing, waits until every host knows all that was acknowledged,
// and takes it away again. It returns how much that was.
func (w *writer) check() int {
	w.c.t.Helper()
	w.end()
	w.ended.Wait()
	for _, host := range w.c.lab.Hosts() {
		w.c.awaitKnown(host, w.acked)
	}
	for i := range w.tried {
		if err := w.set(context.Background(), w.c.lab.Hosts()[0], fmt.Sprintf("written-%d", i), nil); err != nil {
			w.c.t.Errorf("%v", err)
		}
	}
	return len(w.acked)
}

// awaitKnown gives a host a moment to hear the last of it.
func (c *cluster) awaitKnown(host string, names []string) {
	c.t.Helper()
	client := c.client(host)
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	missing := names
	for {
		s, err := client.State(ctx)
		if err == nil {
			missing = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return s.Attributes[name] == name })
			if len(missing) == 0 {
				return
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			c.t.Fatalf("acknowledged, and %s does not know it: %v (%v)", host, missing, err)
		}
	}
}
