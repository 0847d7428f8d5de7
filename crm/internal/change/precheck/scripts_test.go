package precheck

import (
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestWhatAScriptTests(t *testing.T) {
	proxy := &policy.Resource{ID: "my-proxy", Class: "systemd", Type: "haproxy.service", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "port", Value: "443"}}}}}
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
		if got := (Script{"ATTRIBUTE": "chk", "SCRIPT": command}).Tests(proxy); got != want {
			t.Errorf("%s: got %v", command, got)
		}
	}
}
