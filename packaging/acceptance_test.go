package packaging_test

import (
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// These tests install the packages of 'make dist' in test hosts. HOLDFAST_FIRST_RELEASE names a binary
// of the first release.

const fencing = `defaults "resource" { resource-stickiness = 100 }
defaults "op" { timeout = "100s" }
fence "fence_hosts" "power" {
  targets = [n1, n2, n3]
  socket  = "/var/lib/hosts/fence.sock"
  op "monitor" { interval = "60s" }
}
`

var service = netip.MustParseAddrPort("10.77.0.100:80")

type machines struct {
	*hosts.Lab
	t *testing.T
}

// fresh boots three hosts without Holdfast. The service is that of the manual.
func fresh(t *testing.T, files ...hosts.File) machines {
	if !testenv.Soak() {
		t.Skip("left out: needs HOLDFAST_ACCEPTANCE=full and 'make dist'")
	}
	for name, arch := range map[string]string{"holdfast": runtime.GOARCH, "holdfast-tools": "all"} {
		found, _ := filepath.Glob("../dist/" + name + "_*_" + arch + ".deb")
		if len(found) != 1 {
			testenv.Missing(t, "needs 'make dist'")
		}
		files = append(files, hosts.File{Path: "/srv/" + name + ".deb", From: found[0]})
	}
	manual, err := os.ReadFile("../README.md")
	if err != nil {
		t.Fatal(err)
	}
	web := strings.ReplaceAll(string(regexp.MustCompile(`(?s)group "web".*?\n}\n`).Find(manual)), "10.0.0.", "10.77.0.")
	lab, err := hosts.New(t.Context(), hosts.Config{Count: 3, WithSystemd: true, Files: append(files,
		hosts.File{Path: "/root/cluster.hcl", Data: []byte(fencing)}, hosts.File{Path: "/root/web.hcl", Data: []byte(web)},
		hosts.File{Path: "/srv/switch", From: "../bin/crm", Mode: 0o755}, hosts.File{Path: "/usr/local/sbin/fence_hosts", Link: "/srv/switch"},
	)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = lab.Close() })
	if _, err := lab.MakeDisk(hosts.DiskConfig{Path: "/dev/vg/www", Size: 32, Type: "ext4"}); err != nil {
		t.Fatal(err)
	}
	if err := lab.ServeFencing(hosts.FenceSocket, lab.Power()); err != nil {
		t.Fatal(err)
	}
	return machines{lab, t}
}

func (m machines) sh(host, script string) string {
	m.t.Helper()
	out, err := m.Exec(m.t.Context(), host, "bash", "-ec", "export DEBIAN_FRONTEND=noninteractive\n"+script)
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Logf("%s# %s\n%s", host, script, out)
	return strings.TrimSpace(out)
}

func (m machines) everywhere(script string) {
	m.t.Helper()
	for _, host := range m.Hosts() {
		m.sh(host, script)
	}
}

// form follows the manual from 'crm cluster init' to the service. The first release takes a token as an
// argument only.
func (m machines) form(join string) {
	m.sh("n1", "crm cluster init prod --address 10.77.0.11")
	for _, host := range m.Hosts()[1:] {
		m.sh(host, strings.Replace(join, "TOKEN", m.sh("n1", "crm cluster token"), 1)+" --address "+m.Address(host, 0).String())
	}
	m.everywhere("mkdir -p /srv/www; systemctl -q disable --now nginx; sed -i 's|/var/www/html|/srv/www|' /etc/nginx/sites-available/default")
	m.sh("n1", `mount /dev/vg/www /srv/www && echo hello >/srv/www/index.html && umount /srv/www
crm apply -y /root/cluster.hcl; crm doctor || true; crm apply -y /root/web.hcl; crm status`)
}

// upgrade runs a script on one node after the other, and fails if the service notices.
func (m machines) upgrade(script string) {
	observer := m.Observe(hosts.Subject{Address: service.Addr()}, hosts.Subject{Mount: "/srv/www"}, hosts.Subject{Unit: "nginx.service"})
	defer observer.Stop()
	client := m.ProbeHTTP(service)
	defer client.Stop()
	m.everywhere(`old=$(systemctl show --value -p MainPID holdfast)
` + script + `
new=$(systemctl show --value -p MainPID holdfast); test $new != $old; test "$(readlink /proc/$new/exe)" = /usr/bin/crm
timeout 60 sh -c 'until /usr/bin/crm status | grep -q "Online: . n1 n2 n3"; do sleep 0.2; done'`)
	client.Stop()
	m.t.Logf("during the upgrade: %d answers, %d requests unanswered", len(client.Answers()), client.Unanswered())
	if client.Unanswered() > 0 || len(client.Answers()) == 0 || len(observer.Spans()) != 3 {
		m.t.Errorf("the service noticed the upgrade:\n%s", observer)
	}
}

// serving asks a node where the service runs.
func (m machines) serving(asked string) string {
	return m.sh(asked, `crm status | sed -n 's/.*web_nginx.*Started //p'`)
}

func TestFromInstallationToPurge(t *testing.T) {
	m := fresh(t)
	began := time.Now()
	m.everywhere("apt-get install -qy /srv/holdfast.deb; test $(systemctl is-active holdfast) = inactive")
	m.form("echo TOKEN | crm cluster join -")
	t.Logf("from the first apt install to the service: %v", time.Since(began).Round(time.Second))
	m.sh("n1", "test ! -e /etc/systemd/system/holdfast.service; man -w crm holdfast; dpkg --verify holdfast")

	m.upgrade("apt-get install -qy --reinstall /srv/holdfast.deb; journalctl -u holdfast | grep 'Stopping holdfast'")
	m.sh("n3", `printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d; old=$(systemctl show -p MainPID holdfast)
dpkg -i /srv/holdfast.deb; test $old = $(systemctl show -p MainPID holdfast); rm /usr/sbin/policy-rc.d
apt-get install -qy /srv/holdfast-tools.deb; crm_mon -1 | grep web_nginx`)

	lost := m.serving("n1")
	survivor := m.Hosts()[slices.IndexFunc(m.Hosts(), func(host string) bool { return host != lost })]
	client := m.ProbeHTTP(service)
	defer client.Stop()
	if err := m.Kill(lost); err != nil {
		t.Fatal(err)
	}
	killed := time.Now()
	answer, err := client.AwaitAnswer(t.Context(), killed)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("after a power cut the service was back in %v", answer.At.Sub(killed).Round(time.Millisecond))
	if err := m.Boot(t.Context(), lost); err != nil {
		t.Fatal(err)
	}
	m.sh(survivor, `timeout 60 sh -c 'until crm status | grep -q "Online: . n1 n2 n3"; do sleep 0.2; done'`)

	removed := m.serving(survivor)
	m.sh(removed, `apt-get remove -qy holdfast && exit 1; systemctl is-active holdfast nginx
HOLDFAST_REMOVE=force apt-get remove -qy holdfast
test $(systemctl is-active nginx) = inactive; test ! -e /usr/bin/crm; test ! -L /usr/sbin/attrd_updater; test -d /var/lib/holdfast/identity
apt-get purge -qy holdfast; test -z "$(find /etc /usr/lib /usr/share /var/lib -xdev -iname '*holdfast*')"`)
	if _, err := client.AwaitAnswer(t.Context(), time.Now()); err != nil {
		t.Fatal(err)
	}
	m.sh(lost, "crm cluster remove -y "+removed+"; crm cluster leave -y; apt-get purge -qy holdfast; test ! -e /var/lib/holdfast")
}

func TestThePackageReplacesTheFirstRelease(t *testing.T) {
	old := os.Getenv("HOLDFAST_FIRST_RELEASE")
	if old == "" {
		t.Skip("left out: needs HOLDFAST_FIRST_RELEASE")
	}
	m := fresh(t, hosts.File{Path: "/usr/local/bin/crm", From: old, Mode: 0o755})
	m.form("crm cluster join TOKEN")
	m.upgrade(`apt-get install -qy /srv/holdfast.deb; rm /usr/local/bin/crm
test ! -e /etc/systemd/system/holdfast.service; systemctl is-enabled holdfast`)
}
