package balance

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/holdfast-ha/holdfast/agents"
)

func TestANodeThatCannotForward(t *testing.T) {
	n := newNetwork(t, false)
	_, params := n.three()
	cluster := newCluster()
	lb := newNode(t, cluster, params)
	names := func(text string) {
		t.Helper()
		if !strings.Contains(text, "set net.ipv4.ip_forward = 1") {
			t.Errorf("%q does not name the setting", text)
		}
	}
	n.directors[0].set("ipv4/ip_forward", "0")
	names(lb.agent.Lacks(params))
	r := lb.expect(agents.Start, agents.ErrInstalled)
	if names(r.Reason); !r.Lacks {
		t.Error("the start would not be tried again")
	}
	lb.expect(agents.Monitor, agents.NotRunning)
	cluster.change(func() { cluster.elsewhere = true })
	if r := lb.expect(agents.Monitor, agents.ErrInstalled); !r.Lacks {
		t.Error("the probe would not be repeated")
	}
	lb.expect(agents.Stop, agents.OK)

	n.directors[0].set("ipv4/ip_forward", "1")
	if !lb.agent.Await(context.Background(), request("lb", params)) {
		t.Error("the setting was not noticed")
	}
	lb.expect(agents.Monitor, agents.NotRunning)
	lb.start()
	n.directors[0].set("ipv4/ip_forward", "0")
	names(lb.expect(agents.Monitor, agents.Degraded).Reason)
	names(lb.event(false).Reason)
	lb.reload("sticky", "true")

	lb.reload("server", list(n.serve(n.directors[0], "local", 1, 8080)))
	lb.expect(agents.Stop, agents.OK)
	lb.expect(agents.Start, agents.OK)
	lb.expect(agents.Monitor, agents.OK)
	n.reaches("tcp", 80, "local")
}

// During a failover the only instance of a clone may be on the director, and others follow.
func TestACloneNeedsForwardingWhereverItRunsNow(t *testing.T) {
	n := newNetwork(t, false)
	_, params := n.three()
	delete(params, "server")
	params["servers"] = "app"
	cluster := newCluster()
	cluster.instances = []Server{n.serve(n.directors[0], "local", 1, 8080).Server}
	n.directors[0].set("ipv4/ip_forward", "0")
	if r := newNode(t, cluster, params).expect(agents.Start, agents.ErrInstalled); !r.Lacks {
		t.Error("the start would not be tried again")
	}
}

func TestForwardingOfSingleInterfaces(t *testing.T) {
	s, _ := Parse(with())
	for link, off := range map[string]bool{"eth0": false, "lo": true, "default": true} {
		sysctl := fstest.MapFS{"net/ipv4/ip_forward": {Data: []byte("0\n")}, "net/ipv4/conf/" + link + "/forwarding": {Data: []byte("1\n")}}
		if why := forwardingOff(s, sysctl); (why != "") != off {
			t.Errorf("on for %s: %q", link, why)
		}
	}
}

func TestWithoutForwardingOnlyServersOnTheDirectorServe(t *testing.T) {
	off := fstest.MapFS{"net/ipv4/ip_forward": {Data: []byte("0\n")}}
	a, b := Server{Name: "a", Address: netip.MustParseAddr("10.0.1.1"), Weight: 1}, Server{Name: "b", Address: netip.MustParseAddr("10.0.1.2"), Weight: 1}
	params := with()
	delete(params, "server")
	params["servers"] = "app"
	for name, x := range map[string]struct {
		local       []Server
		idle        []string
		stops, ends int
	}{
		"none is local": {nil, nil, 1, 1}, "one is": {[]Server{a}, nil, 1, 0}, "that one is drained": {[]Server{a}, []string{a.Endpoint()}, 1, 1}, "all are": {[]Server{a, b}, nil, 0, 0},
	} {
		sites := []Site{{Resource: "lb", Params: params, Instances: []Server{a, b}, Idle: x.idle}}
		local := func(at netip.Addr) bool {
			return slices.ContainsFunc(x.local, func(s Server) bool { return s.Address == at })
		}
		found := append(unforwarded(sites, off, local), Objection{})[0]
		if len(found.Stops) != x.stops || len(found.Ends) != x.ends || len(found.Unreached["lb"]) != 2-len(x.local) {
			t.Errorf("%s: %+v", name, found)
		}
		if found := unforwarded(sites, fstest.MapFS{"net/ipv4/ip_forward": {Data: []byte("1\n")}}, local); found != nil {
			t.Errorf("%s, with forwarding: %+v", name, found)
		}
	}
}
