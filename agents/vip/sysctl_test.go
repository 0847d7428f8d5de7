package vip

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

// The machine's sysctl.d is applied again and again. That is no failure, and the address goes on answering.
func TestSettingsThatSysctlResetsAreSetAgain(t *testing.T) {
	s := newSegment(t)
	a := newAgent(t)
	const ip, mac = "10.77.0.122", "00:00:5e:00:01:08"
	req := request(map[string]string{"ip": ip, "interface": "lan0", "mac": mac})
	cfg, _ := parse(req.Params)
	expectRun(t, a, req, agents.Start, "ok")
	needs := cfg.sysctls("lan0")
	reset := func() {
		for _, n := range needs {
			s.check(os.WriteFile(sysctl(n.family, n.iface, n.key), []byte(map[string]string{"0": "1", "1": "0", "2": "1"}[n.value]), 0o644))
		}
	}
	differs := func(n setting) bool {
		now, _ := os.ReadFile(sysctl(n.family, n.iface, n.key))
		return strings.TrimSpace(string(now)) != n.value
	}
	reset()
	expectRun(t, a, req, agents.Monitor, "ok")
	if got := dialFromFar(s, ip); got != mac || slices.ContainsFunc(needs, differs) {
		t.Errorf("after a monitor %s is at %s, or a setting differs", ip, got)
	}
	events, tick := watching(t, a, req), time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for range maxRepairs + 1 {
		reset()
		for limit := time.After(time.Minute); slices.ContainsFunc(needs, differs); {
			select {
			case <-tick.C:
			case e := <-events:
				t.Fatalf("an event: %v", e)
			case <-limit:
				t.Fatal("the watch does not set them again")
			}
		}
	}
	if got := dialFromFar(s, ip); got != mac {
		t.Errorf("%s is at %s", ip, got)
	}
	expectRun(t, a, req, agents.Stop, "ok")
}
