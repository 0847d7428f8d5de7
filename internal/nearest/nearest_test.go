package nearest

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestName(t *testing.T) {
	known := []string{"web", "start", "stop", "status", "Restart", "web_ip", strings.Repeat("x", 100)}
	for given, want := range map[string]string{
		"wbe": "web", "strat": "start", "sttop": "stop", "restart": "Restart", "web-ip": "web_ip", "WEB": "web",
		"": "", "db": "", "entirely else": "", strings.Repeat("x", 99): "",
	} {
		if got := Name(given, known); got != want {
			t.Errorf("Name(%q) = %q, want %q", given, got, want)
		}
	}
}

func TestAgent(t *testing.T) {
	known := []string{"vip", "systemd", "filesystem", "ocf:heartbeat:Filesystem", "ocf:heartbeat:ICP", "ocf:heartbeat:IPaddr2", "ocf:heartbeat:Dummy", "ocf:pacemaker:Dummy", "fence_ipmilan"}
	for given, want := range map[string]string{
		"ocf:heartbeat:vipp": "vip", "vpi": "vip", "ocf:heartbaet:IPaddr2": "ocf:heartbeat:IPaddr2", "IPaddr": "ocf:heartbeat:IPaddr2",
		"ocf:pacemaker:Dumy": "ocf:pacemaker:Dummy", "ocf:heartbeat:Dumy": "ocf:heartbeat:Dummy", "fence_ipmi_lan": "fence_ipmilan",
		"filesytem": "filesystem", "ocf:heartbeat:filesystem": "ocf:heartbeat:Filesystem", "ocf:heartbeat:postgres": "", "": "",
	} {
		if got := Agent(given, known); got != want {
			t.Errorf("Agent(%q) = %q, want %q", given, got, want)
		}
	}
}

// TestDistanceAgainstTwin compares the edit distance with the definition,
// written down without any thought for speed.
func TestDistanceAgainstTwin(t *testing.T) {
	var twin func(a, b string) int
	twin = func(a, b string) int {
		if a == "" || b == "" {
			return len(a) + len(b)
		}
		change := twin(a[1:], b[1:])
		if a[0] != b[0] {
			change++
		}
		best := min(twin(a[1:], b)+1, twin(a, b[1:])+1, change)
		if len(a) > 1 && len(b) > 1 && a[0] == b[1] && a[1] == b[0] {
			best = min(best, twin(a[2:], b[2:])+1)
		}
		return best
	}
	word := rapid.StringMatching(`[abc]{0,6}`)
	rapid.Check(t, func(t *rapid.T) {
		a, b := word.Draw(t, "a"), word.Draw(t, "b")
		if got, want := Distance(a, b), twin(a, b); got != want {
			t.Fatalf("distance(%q, %q) = %d, want %d", a, b, got, want)
		}
	})
}
