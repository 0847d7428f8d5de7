package hosts_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

const trackingKeepalived = `
vrrp_script chk_up {
    script "/usr/local/bin/is-up"
    timeout 5
    user nobody
}
vrrp_instance front {
    interface eth0
    priority %d
    virtual_ipaddress { 10.77.0.100/24 }
    track_script { chk_up }
}`

// TestImportedTrackedScript: the address follows the script, and stays where it is while its daemon is restarted or killed.
func TestImportedTrackedScript(t *testing.T) {
	alongside(t)
	c := newCluster(t, 2,
		hosts.File{Path: "/usr/local/bin/is-up", Mode: 0o755, Data: []byte("#!/bin/sh\nid -un\ntest ! -e /run/down\n")},
		hosts.File{Path: "/etc/n1.conf", Data: fmt.Appendf(nil, trackingKeepalived, 150)},
		hosts.File{Path: "/etc/n2.conf", Data: fmt.Appendf(nil, trackingKeepalived, 100)})
	imported := mustExec(t, c.lab, "n1", "sh", "-c", "crm import /etc/n1.conf /etc/n2.conf 2>/dev/null")
	c.configure("", imported)
	const why = "the tracked script fails: exit status 1: nobody"
	awaitOn := func(node string, failing bool) {
		t.Helper()
		c.await("the address is on "+node, time.Minute, func(s *api.Status) bool {
			told := slices.ContainsFunc(s.Findings, func(f api.Finding) bool { return f.Node == "n1" && strings.Contains(f.Text, why) })
			return c.settled(s) && holder(s, "front_ip") == node && told == failing
		})
	}
	awaitOn("n1", false)
	for _, how := range []string{"systemctl restart holdfast", "systemctl kill --kill-who=main -s KILL holdfast; systemctl restart holdfast"} {
		mustExec(t, c.lab, "n1", "sh", "-c", how)
		awaitOn("n1", false)
	}
	if on1, on2 := c.spans("n1", onAddress), c.spans("n2", onAddress); len(on1) != 1 || len(on2) != 0 {
		t.Errorf("the address has moved with a restart of the daemon: %v, %v", on1, on2)
	}

	began := time.Now()
	mustExec(t, c.lab, "n1", "touch", "/run/down")
	awaitOn("n2", true)
	t.Logf("the address has left after %s\n%s", ms(time.Since(began)), mustExec(t, c.lab, "n2", "sh", "-c", "crm status; crm check chk_up; true"))
	if c.passes("n2", "chk_up") {
		t.Error("crm check does not run the script")
	}
	mustExec(t, c.lab, "n1", "rm", "/run/down")
	awaitOn("n1", false)
	if !c.passes("n2", "chk_up") {
		t.Error("crm check fails")
	}

	mustExec(t, c.lab, "n1", "crm", "-y", "-F", "resource", "stop", "chk_up")
	c.await("the script has stopped", time.Minute, func(s *api.Status) bool { return c.settled(s) && holder(s, "chk_up") == "" })
	if left := mustExec(t, c.lab, "n1", "sh", "-c", "ls /run/holdfast/track; /run/holdfast/bin/attrd_updater --name chk_up --query --all 2>&1 | grep passes; true"); left != "" {
		t.Errorf("after the stop there is still: %s", left)
	}
	c.neverTwo()
}
