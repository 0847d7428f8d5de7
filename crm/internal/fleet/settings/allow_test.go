package settings

import (
	"strings"
	"testing"
)

func TestAllows(t *testing.T) {
	f := Fleet{Allow: map[string][]string{"ops": {"systemctl status *", "uptime", "tail /var/log/*/*.log", ""}, "dba": {"psql *"}}}
	for command, want := range map[string]bool{
		"systemctl status":              true,
		"systemctl status a /b":         true,
		"systemctl stop a":              false,
		"systemctl":                     false,
		"/tmp/systemctl status":         false,
		"uptime":                        true,
		"uptime -p":                     false,
		"tail /var/log/app/a.log":       true,
		"tail /var/log/../a.log":        false,
		"tail /var/log/app/more/a.log":  false,
		"tail /var/log/app/a.log /root": false,
		"psql":                          false,
	} {
		if got := f.Allows([]string{"users", "ops"}, strings.Fields(command)); got != want {
			t.Errorf("%s: %v", command, got)
		}
	}
}
