package hosts_test

import (
	"errors"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// newSites forms the clusters a (a1, a2) and b (b1, b2) on one network. They share the lab and its observer.
func newSites(t testing.TB, files ...hosts.File) (a, b *cluster) {
	t.Helper()
	names := []string{"a1", "a2", "b1", "b2"}
	cfg := hosts.Config{Count: len(names), Links: 1, WithClient: true, Files: files}
	for i, name := range names {
		address := netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 77, 0, byte(11 + i)}), 24)
		cfg.Machines = append(cfg.Machines, hosts.Machine{Name: name, Addresses: [][]netip.Prefix{{address}}})
	}
	all := bootHosts(t, cfg)
	all.startObservers()
	site := func(name string, nodes []string) *cluster {
		c := *all
		c.name, c.nodes = name, nodes
		c.form(cfg.Links)
		return &c
	}
	return site("a", names[:2:2]), site("b", names[2:])
}

// powerCut switches all nodes off at once. No node is left to fence them, so they stay off.
func (c *cluster) powerCut() {
	c.t.Helper()
	c.must(c.concurrently(c.lab.Kill))
}

// powerOn boots all nodes. It does not wait for their cluster.
func (c *cluster) powerOn() {
	c.t.Helper()
	c.must(c.concurrently(func(name string) error { return c.lab.Boot(c.t.Context(), name) }))
}

func (c *cluster) concurrently(do func(node string) error) error {
	errs := make([]error, len(c.nodes))
	var all sync.WaitGroup
	for i, name := range c.nodes {
		all.Go(func() { errs[i] = do(name) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// cutFrom drops all traffic between two sites until heal, also after reboots. The client still reaches both.
func (c *cluster) cutFrom(other *cluster) {
	c.t.Helper()
	var cuts []hosts.Cut
	for _, here := range c.nodes {
		for _, there := range other.nodes {
			cuts = append(cuts, hosts.Cut{From: here, To: there, Link: hosts.AllLinks}, hosts.Cut{From: there, To: here, Link: hosts.AllLinks})
		}
	}
	c.must(c.lab.AddCuts(cuts...))
}

// heal removes all cuts of the lab.
func (c *cluster) heal() {
	c.t.Helper()
	c.must(c.lab.SetCuts())
}

func TestACutBetweenSitesSurvivesAPowerCut(t *testing.T) {
	alongside(t)
	a, b := newSites(t)
	a.configure("")
	b.configure("")
	connect := func(seconds string) error {
		_, err := a.lab.Exec(t.Context(), "a1", "timeout", seconds, "bash", "-c", "until : <>/dev/tcp/10.77.0.13/7413; do :; done")
		return err
	}
	a.cutFrom(b)
	a.powerCut()
	a.powerOn()
	a.await("site a has formed again", time.Minute, a.settled)
	if s := b.await("site b is intact", time.Minute, b.settled); s.Cluster.Name != "b" || len(s.FenceLog) > 0 {
		t.Errorf("site b is cluster %q, and has fenced %v", s.Cluster.Name, s.FenceLog)
	}
	if connect("1") == nil {
		t.Error("a1 reaches b1 through the cut")
	}
	a.heal()
	a.must(connect("60"))
}
