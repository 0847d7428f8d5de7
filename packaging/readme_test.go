package packaging_test

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// TestTheFirstExample types the README's first commands into a terminal, and answers each question with yes.
func TestTheFirstExample(t *testing.T) {
	readme, err := os.ReadFile("../README.md")
	if err != nil {
		t.Fatal(err)
	}
	block := string(regexp.MustCompile(`(?m)(^    n1# .*\n)+`).Find(readme))
	if count := strings.Count(block, "\n"); count == 0 || count > 5 {
		t.Fatalf("the first example has %d commands, want one to five", count)
	}
	m := webServers(t)
	for command := range strings.Lines(strings.NewReplacer("    n1# ", "", "10.0.0.", "10.77.0.", "amd64", runtime.GOARCH).Replace(block)) {
		m.sh("n1", "cd /srv; echo y | "+program.Line([]string{"script", "-qec", strings.TrimSpace(command), "/dev/null"}))
	}
	m.sh("n1", "crm status simple")
	m.everywhere("cmp /run/nginx.pid /run/first.pid") // nginx was not restarted
	m.failOver()
}

// TestTheFirstCluster types the first transcript of the installation page into a terminal, and expects the lines that it shows.
func TestTheFirstCluster(t *testing.T) {
	page, err := os.ReadFile("../docs/install.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(page), "```console\n")
	transcript, _, _ := strings.Cut(rest, "```")
	if !strings.Contains(transcript, "n1# crm cluster init") {
		t.Fatal("the first transcript no longer creates a cluster")
	}
	m := bareHosts(t, 3, 1)
	m.sh("n3", "useradd -m admin; echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin")
	var printed string
	for line := range strings.Lines(strings.NewReplacer("10.0.0.", "10.77.0.", "amd64", runtime.GOARCH, "[y/N] y", "[y/N]", "…\n", "").Replace(transcript)) {
		line = strings.TrimSpace(line)
		if command, ok := strings.CutPrefix(line, "n1# "); ok {
			printed = m.sh("n1", "cd /srv/dist; echo y | "+program.Line([]string{"script", "-qec", command, "/dev/null"}))
		} else if _, printed, ok = strings.Cut(printed, line); !ok {
			t.Fatalf("the output lacks the line %q", line)
		}
	}
}

func TestAnImportedPairFailsOver(t *testing.T) {
	const conf = `vrrp_script chk_nginx {
	script "/usr/bin/systemctl is-active nginx"
}
vrrp_instance web {
	interface eth0
	@n1 priority 150
	@n2 priority 100
	virtual_ipaddress { 10.77.0.100/24 }
	track_script { chk_nginx }
	notify_master "/usr/bin/touch /run/master"
}`
	m := webServers(t)
	m.sh("n1", fmt.Sprintf(`cd /srv; dpkg -i dist/*.deb; crm cluster init web --nodes n2 -y
echo '%s' >keepalived.conf; crm import keepalived.conf >web.hcl; crm apply -y web.hcl; crm status simple`, conf))
	m.awaitSuccess(m.failOver(), "test -e /run/master")
}

// webServers boots two hosts whose nginx answers with the host's name.
func webServers(t *testing.T) machines {
	m := bareHosts(t, 2, 1)
	m.everywhere("printf %s $(uname -n) >/var/www/html/index.html; systemctl -q enable --now nginx; cp /run/nginx.pid /run/first.pid")
	return m
}

// failOver cuts the power of the host that answers, waits for the other one, and boots the first again.
func (m machines) failOver() (survivor string) {
	client := m.ProbeHTTP(service)
	defer client.Stop()
	answerExceptFrom := func(excluded string) (host string) {
		testenv.Await(m.t, "the address answers", func() bool {
			if answers := client.Answers(); len(answers) > 0 {
				host = answers[len(answers)-1].Text
			}
			return host != "" && host != excluded
		})
		return host
	}
	holder, cut := answerExceptFrom(""), time.Now()
	if err := m.Kill(holder); err != nil {
		m.t.Fatal(err)
	}
	survivor = answerExceptFrom(holder)
	m.t.Logf("%s answered %v after the power cut of %s", survivor, time.Since(cut).Round(time.Millisecond), holder)
	m.sh(survivor, "crm status || true")
	if err := m.Boot(m.t.Context(), holder); err != nil {
		m.t.Fatal(err)
	}
	m.awaitSuccess(holder, "crm status simple")
	return survivor
}
