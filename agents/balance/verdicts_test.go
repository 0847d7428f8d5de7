package balance

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// Before each edit a is good and b has failed.
func TestAVerdictBelongsToWhatWasChecked(t *testing.T) {
	for _, c := range []struct{ what, checks, servers, newChecks, want string }{
		{"nothing", "tcp", "a=10.0.1.1:80 b=10.0.1.2:80", "tcp", "good failed"},
		{"other ports", "tcp", "a=10.0.1.1:81 b=10.0.1.2:81", "tcp", "unchecked unchecked"},
		{"other addresses", "tcp", "a=10.0.1.3:80 b=10.0.1.4:80", "tcp", "unchecked unchecked"},
		{"other names", "tcp", "c=10.0.1.1:80 d=10.0.1.2:80", "tcp", "good failed"},
		{"swapped", "tcp", "a=10.0.1.2:80 b=10.0.1.1:80", "tcp", "failed good"},
		{"other ports, which the check does not ask", "tcp port=9", "a=10.0.1.1:81 b=10.0.1.2:81", "tcp port=9", "good failed"},
		{"another check", "tcp", "a=10.0.1.1:80 b=10.0.1.2:80", "http", "good failed"},
	} {
		old, _ := Parse(with("server", "a=10.0.1.1:80 b=10.0.1.2:80", "checks", c.checks))
		s, _ := Parse(with("server", c.servers, "checks", c.newChecks))
		st := s.Decide(s.Servers, nil, old.Assign(old.Servers, map[string]Verdict{"a": {Good: true}, "b": {Why: "refused"}}))
		if got := string(st.Servers[0].State + " " + st.Servers[1].State); got != c.want {
			t.Errorf("%s: %s, want %s", c.what, got, c.want)
		}
	}
}

func TestAnUncheckedServerThatAnswersBadlyComesLast(t *testing.T) {
	n := newNetwork(t, false)
	_, params := n.three("checks", "tcp interval=1h")
	params["server"] = strings.Replace(params["server"], ":8080", ":8008", 1)
	lb := newNode(t, newCluster(), params).start()
	testenv.Await(t, "the first answer is in", func() bool { return !lb.status().Servers[0].InRotation })
	lb.await(Unchecked, Unchecked, Unchecked)
	n.reaches("tcp", 80, "b c")
}

func TestAStartingDaemonGuardsAgainstAFlush(t *testing.T) {
	n := newNetwork(t, false)
	_, params := n.three()
	lb := newNode(t, newCluster(), params).start()
	busy := keepBusy(t, n.connect("tcp", 80, held()))
	lb.restartDaemon()
	lb.agent.Resume()
	flushRuleset(t)
	report(t, "a flush before the probe", busy.losses(), 0)
	lb.expect(agents.Monitor, agents.Degraded)
	lb.watch()
	lb.event(true)
	report(t, "its repair", busy.losses(), 0)
	n.reaches("tcp", 80, "a b c")
}

func TestDisplacedConnectionsAreCounted(t *testing.T) {
	bothFamilies(t, func(t *testing.T, n *network) {
		cluster := newCluster()
		_, params := n.three("return", "route")
		lb := newNode(t, cluster, params).start()
		clients := n.connect("tcp", 80, 30)
		if got := lb.status().Displaced; got != 0 {
			t.Errorf("%d before any change", got)
		}
		cluster.change(func() { cluster.settings = map[string]Setting{"a": {Drained: true}} })
		if got, want := lb.status().Displaced, spread(clients)["a"]; got != want {
			t.Errorf("%d after a drain, want %d", got, want)
		}
		cluster.change(func() { cluster.settings = nil })
		lb.reload("return", "masquerade")
		n.connect("tcp", 80, 10)
		lb.reload("return", "route")
		if got := lb.status().Displaced; got != 10 {
			t.Errorf("%d of the 10 that began with masquerade", got)
		}
	})
}

func TestCorrectedMistakesTouchNoConnection(t *testing.T) {
	n, cluster := newNetwork(t, false), newCluster()
	const tcp = "tcp interval=500ms timeout=1m fail-after=1 pass-after=1"
	_, params := n.three("checks", tcp)
	lb := newNode(t, cluster, params).start()
	lb.await(Good, Good, Good)
	busy := keepBusy(t, n.connect("tcp", 80, held()))
	mistyped := strings.Replace(params["server"], ":8080", ":8008", 1)

	lb.reload("server", mistyped)
	lb.await(Failed, Good, Good)
	lb.reload("server", params["server"])
	lb.await(Good, Good, Good)
	report(t, "a port", busy.losses(), 0)

	lb.reload("server", strings.Replace(params["server"], ":8080", "", 1))
	lb.await(Failed, Good, Good)
	if st := lb.status(); st.Servers[0].Connections > 0 || len(st.Removed) != 1 {
		t.Errorf("without its port: %+v", st)
	}
	report(t, "a port that was left out", busy.losses(), 0)

	lb.reload("server", mistyped)
	lb.await(Failed, Good, Good)
	lb.restartDaemon()
	lb.params = params
	lb.expect(agents.Monitor, agents.OK)
	lb.agent.Join(cluster)
	lb.await(Good, Good, Good)
	report(t, "a port, while the daemon was down", busy.losses(), 0)

	lb.reload("checks", "tcp port=9 interval=500ms timeout=1m fail-after=2")
	lb.await(Failed, Failed, Failed)
	lb.params["all-failed"] = "refuse"
	lb.reload("checks", "tcp interval=1h")
	lb.await(Good, Good, Good)
	report(t, "a check, and with it all-failed", busy.losses(), 0)
}
