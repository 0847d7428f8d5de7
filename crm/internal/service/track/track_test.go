package track

import (
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/policy"
)

func primitive(agent agents.Spec, pairs ...string) *policy.Resource {
	r := &policy.Resource{ID: "chk", Kind: policy.Primitive, Class: agent.Class, Type: agent.Type, Params: []policy.NVSet{{}}}
	for ; len(pairs) > 0; pairs = pairs[2:] {
		r.Params[0].Pairs = append(r.Params[0].Pairs, policy.Pair{Name: pairs[0], Value: pairs[1]})
	}
	return r
}

// The loop's environment is one that the importer of 3235d6a7 wrote.
func TestBothFormsGiveTheSameFacts(t *testing.T) {
	for _, r := range []*policy.Resource{
		primitive(Agent, "command", "/usr/bin/killall -0 squid", "interval", "2s", "fall", "3", "initial", "fails", "user", "nobody"),
		primitive(process, "environment", "SCRIPT='/usr/bin/killall -0 squid' ATTRIBUTE=chk INTERVAL=2 TIMEOUT=2 FALL=3 RISE=1 RESULT=/run/holdfast-track-1936902590 FIRST=fails RUN_AS=nobody"),
	} {
		s, ok := Of(r)
		got := fmt.Sprintln(ok, s.Attribute, s.Interval, s.FailAfter, s.PassAfter, s.Initial, s.Trial())
		if want := "true chk 2s 3 1 fails exec command=\"/usr/bin/killall -0 squid\" user=nobody interval=1m timeout=2s\n"; got != want || s.IsLoop() != (r.Type == "process") {
			t.Errorf("%s: got %s", r.Type, got)
		}
	}
	if _, ok := Of(primitive(process, "command", "/usr/sbin/squid", "environment", "SCRIPT=/bin/true")); ok {
		t.Error("an ordinary process counts as a tracked script")
	}
}

func TestWhatAScriptTests(t *testing.T) {
	proxy := &policy.Resource{ID: "my-proxy", Class: "systemd", Type: "haproxy.service", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "port", Value: "443"}}}}}
	for tests, want := range map[string]bool{"my-proxy": true, "db, haproxy": true, "haproxy.service": true, "443": true, "80 proxy": false, "": false} {
		if s, _ := Of(primitive(Agent, "command", "killall -0 haproxy", "tests", tests)); s.TestsResource(proxy) != want {
			t.Errorf("tests = %q: want %v", tests, want)
		}
	}
	for command, want := range map[string]bool{
		"killall -0 haproxy":                true,
		"/etc/keepalived/check_HAProxy.sh":  true,
		"/usr/local/bin/my_proxy_ok":        true,
		"curl -k https://localhost/health":  true,
		"nc -z 127.0.0.1 443":               true,
		"curl https://localhost:8443/":      false,
		"curl http://[::1]/":                false,
		"curl https://10.0.0.1:443/":        false,
		"systemctl is-active proxy.service": false,
	} {
		if s, _ := Of(primitive(process, "environment", "ATTRIBUTE=chk SCRIPT='"+command+"'")); s.TestsResource(proxy) != want {
			t.Errorf("a loop with %s: want %v", command, want)
		}
	}
}
