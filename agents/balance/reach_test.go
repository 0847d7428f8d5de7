package balance

import (
	"net"
	"net/netip"
	"os"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestWhichFailuresCountAgainstAServer(t *testing.T) {
	none, link, gateway := route{}, route{link: 2}, route{link: 1, gateway: netip.MustParseAddr("192.0.2.1")}
	at := func(seconds float64) time.Time { return time.Unix(1000, int64(seconds*1e9)) }
	for name, c := range map[string]struct {
		first, then    route // then is seen at 40 s
		asked, passing float64
		counts         bool
	}{
		"on the link from the start":    {link, link, 0.1, 0, true},
		"no route yet":                  {none, none, 29, 0, false},
		"no route for good":             {none, none, 31, 0, true},
		"only a default route yet":      {gateway, gateway, 29, 0, false},
		"a neighbour passes":            {gateway, gateway, 2, 1, true},
		"a neighbour passes later":      {gateway, gateway, 1, 2, false},
		"asked before the address came": {gateway, link, 39, 0, false},
		"the address has just come":     {none, link, 40.5, 0, false},
		"the address has settled":       {none, link, 42, 0, true},
		"the address has gone":          {link, none, 49, 0, false},
		"a default route is left":       {link, gateway, 49, 0, false},
		"the address stays away":        {link, none, 51, 0, true},
	} {
		r, proven := newReach(c.first, at(0)), map[route]time.Time{}
		r.see(c.then, at(40))
		if c.passing > 0 {
			proven[c.then] = at(c.passing)
		}
		if got := r.blames(at(c.asked), proven); got != c.counts {
			t.Errorf("%s: counts = %v", name, got)
		}
	}
}

func TestARouteThatChangedWhileChecksPassedExcusesNoFailure(t *testing.T) {
	server := newNetwork(t, true).ip("in", 11)
	for _, age := range []time.Duration{0, time.Hour} {
		old := routeTo(server)
		old.source = old.source.Next()
		j, good := newJudge(nil, nil, nil), check.Answer{OK: true}
		p := &probe{last: &good, reach: newReach(old, time.Now().Add(-age))}
		for range 2 {
			j.counts(p, server, good, time.Now())
		}
		if !j.counts(p, server, check.Answer{}, time.Now()) {
			t.Errorf("%v after the start the failure does not count", age)
		}
	}
}

func TestServersKeepTheirVerdictsWhileTheInsideAddressIsAway(t *testing.T) {
	n, cluster := newNetwork(t, false), newCluster()
	servers, params := n.three("checks", "tcp port=81 interval=500ms timeout=5s fail-after=1 pass-after=1", "all-failed", "refuse")
	cluster.verdicts = map[string]Verdict{"a": {Good: true}, "b": {Good: true}, "c": {Good: true}}
	director := n.directors[0]
	director.address(netlink.AddrDel, "in", n.gateway)
	director.address(netlink.AddrDel, "in", n.ip("in", 1))
	lb := newNode(t, cluster, params).start()
	stayGood := func(complaining bool) {
		t.Helper()
		testenv.Await(t, "every check has answered", func() bool {
			all := true
			for _, s := range lb.status().Servers {
				if s.State != Good {
					t.Fatalf("%s is %s: %s", s.Name, s.State, s.Reason)
				}
				all = all && (s.Answer != "") == complaining
			}
			return all
		})
		lb.expect(agents.Monitor, agents.OK)
	}
	stayGood(true)
	director.address(netlink.AddrAdd, "in", n.gateway)
	stayGood(false)
	director.address(netlink.AddrDel, "in", n.gateway)
	stayGood(true)
	director.address(netlink.AddrAdd, "in", n.gateway)
	servers[2].sick()
	lb.await(Good, Good, Failed)
}

// In a move the address for clients may be here without the one that leads to the servers.
func TestClientsWaitForARouteToTheServers(t *testing.T) {
	bothFamilies(t, func(t *testing.T, n *network) {
		_, params := n.three("return", "route")
		newNode(t, newCluster(), params).start()
		n.reaches("tcp", 80, "a b c") // the neighbours know each other
		n.directors[0].address(netlink.AddrDel, "in", n.gateway)
		n.directors[0].address(netlink.AddrDel, "in", n.ip("in", 1))
		err := n.client.do(func() error {
			_, err := net.DialTimeout("tcp", netip.AddrPortFrom(n.virtual, 80).String(), 200*time.Millisecond)
			return err
		})
		if !os.IsTimeout(err) {
			t.Errorf("the client does not try again: %v", err)
		}
	})
}
