package hosts_test

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

const proxyBackends = `
resource "process" "app" {
  command = "/usr/local/bin/crm demo-web 0.0.0.0:8080"
  ready   = "tcp:127.0.0.1:8080"
  clone {}
  op "monitor" { interval = "10s" }
}`

// TestProxies plays the manual for each template, and then fails the proxy that has the address.
func TestProxies(t *testing.T) {
	for _, unit := range []string{"haproxy", "nginx"} {
		t.Run(unit, func(t *testing.T) {
			if _, err := exec.LookPath(unit); err != nil {
				testenv.Missing(t, "needs %s", unit)
			}
			p := proxies{newCluster(t, 3), unit}
			p.seen.Stop() // it expects nginx on one host only
			p.seen = p.lab.Observe(onAddress)
			t.Cleanup(p.seen.Stop)
			p.configure("", proxyBackends)
			manual, _ := p.transcripts("proxies.md", "\n## Setup\n")
			for i := range manual {
				manual[i].command = strings.ReplaceAll(manual[i].command, "haproxy", unit)
				manual[i].prints = strings.ReplaceAll(manual[i].prints, "haproxy", unit)
			}
			p.play(manual[1:4]) // the hosts have the package
			p.reloads(manual[4:])
			p.outlivesBackends()
			for range repetitions(1) {
				p.survives("a killed proxy", 300*time.Millisecond, p.signal("KILL"))
				p.survives("a frozen proxy", 5*time.Second, p.signal("STOP"))
			}
			p.nobodyFenced()
			p.survives("a lost host", 6*time.Second, p.kill)
			p.neverTwo()
		})
	}
}

// proxies is a cluster that runs a proxy's unit on every host.
type proxies struct {
	*cluster
	name string
}

func (p proxies) signal(name string) func(host string) {
	return func(host string) { mustExec(p.t, p.lab, host, "systemctl", "kill", "-s", name, p.name) }
}

// answer waits for the answer to a request that is sent after a delay.
func (p proxies) answer(delay time.Duration) string {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), testenv.Hang)
	defer cancel()
	answer, err := p.asked.AwaitAnswer(ctx, time.Now().Add(delay))
	p.must(err)
	return answer.Text
}

// healthy waits until all proxies pass their checks, and returns their process IDs.
func (p proxies) healthy() (pids []string) {
	p.t.Helper()
	p.await("all proxies are healthy", time.Minute, func(s *api.Status) bool {
		return p.whole(s) && !slices.ContainsFunc(p.lab.Hosts(), func(host string) bool { return !p.passes(host, p.name) })
	})
	for _, host := range p.lab.Hosts() {
		pids = append(pids, p.unit(host, p.name, "MainPID"))
	}
	if slices.Contains(pids, "0") {
		p.t.Fatalf("a proxy is not running: %v", pids)
	}
	return pids
}

// reloads plays a broken change and a valid one, which leaves n3 as the only backend.
func (p proxies) reloads(changes []typed) {
	pids := p.healthy()
	p.answer(hosts.AnswerLimit)
	began, missed := time.Now(), p.asked.Unanswered()
	p.play(changes[:1])
	if p.answer(hosts.AnswerLimit); p.asked.Unanswered() != missed {
		p.t.Error("requests failed during a refused change")
	}
	p.play(changes[1:])
	p.until("the new backend answers", func() bool { return strings.Contains(p.answer(0), "n3") })
	p.answer(hosts.AnswerLimit)
	p.t.Logf("a reload: %d failed requests, longest pause %s", p.asked.Unanswered()-missed, ms(p.outage(began)))
	testenv.Within(p.t, "the pause during a reload", p.outage(began), 300*time.Millisecond)
	if now := p.healthy(); !slices.Equal(now, pids) {
		p.t.Errorf("proxies were restarted: %v, then %v", pids, now)
	}
	const usedPort = `mkdir bad; sed 's/listen 80;/listen 8080;/; s/bind :::80 /bind :::8080 /' proxy.hcl >bad/proxy.hcl; cd bad; ! crm -y apply proxy.hcl`
	mustExec(p.t, p.lab, "n1", "sh", "-c", usedPort)
	p.await("the failed reload is reported", time.Minute, func(s *api.Status) bool { return strings.Contains(fmt.Sprint(s.Findings), "still runs the old") })
	const wrongPort = `sed 's/listen 80;/listen 81;/; s/bind :::80 /bind :::81 /' proxy.hcl >bad/proxy.hcl; cd bad; ! crm -y apply proxy.hcl`
	mustExec(p.t, p.lab, "n1", "sh", "-c", wrongPort)
	p.answer(0)
	if p.name == "nginx" { // a restart first sends the address to an updated node
		mustExec(p.t, p.lab, "n1", "sh", "-ec", `crm -y apply proxy.hcl; cd bad; sed -i 's/^  on  *= /  restart = /' proxy.hcl
			crm -y apply proxy.hcl 2>&1 | tee /dev/stderr | grep 'previous version restored'`)
		p.answer(0)
	}
	mustExec(p.t, p.lab, "n1", "sh", "-c", "sed -i 's/n3:8080/n1:8080,n2:8080,n3:8080/' proxy.hcl; crm -y apply proxy.hcl")
}

// outlivesBackends stops all backends for more requests than the client sends during three checks.
func (p proxies) outlivesBackends() {
	pids := p.healthy()
	mustExec(p.t, p.lab, "n1", "crm", "-y", "resource", "stop", "app")
	enough := p.asked.Unanswered() + int(4*time.Second/hosts.ProbeEvery)
	p.until("requests fail", func() bool { return p.asked.Unanswered() > enough })
	if now := p.healthy(); !slices.Equal(now, pids) {
		p.t.Errorf("dead backends restarted proxies: %v, then %v", pids, now)
	}
	mustExec(p.t, p.lab, "n1", "crm", "-y", "resource", "start", "app")
	started := time.Now()
	p.answer(0)
	p.t.Logf("the first answer came %s after the backends had returned", ms(time.Since(started)))
	testenv.Within(p.t, "the outage after the backends have returned", time.Since(started), 3*time.Second)
	for _, host := range p.lab.Hosts() {
		p.until("the backend on "+host+" answers", func() bool { return strings.Contains(p.answer(0), host) })
	}
}

// survives applies a fault to the host with the address, and waits for the full recovery.
func (p proxies) survives(what string, most time.Duration, fail func(host string)) {
	p.answer(hosts.AnswerLimit)
	from, began := p.awaitHolder(onAddress), time.Now()
	fail(from)
	to := p.awaitHolder(onAddress, from)
	p.answer(0)
	p.healthy()
	p.t.Logf("%s: outage %s, recovered after %s", what, ms(p.outage(began)), ms(time.Since(began)))
	testenv.Within(p.t, "the outage after "+what, p.outage(began), most)
	if now := p.awaitHolder(onAddress); now != to {
		p.t.Errorf("%s: the address moved again, from %s to %s", what, to, now)
	}
}
