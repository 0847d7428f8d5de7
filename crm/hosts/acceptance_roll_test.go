package hosts_test

import (
	"context"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// awaitRoll asks the hosts in turn until the latest roll pleases.
func (c *cluster) awaitRoll(what string, pleases func(*apitypes.RollStatus) bool) (r *apitypes.RollStatus) {
	c.t.Helper()
	c.await(what, 6*time.Minute, func(*api.Status) bool {
		c.askAny(func(ctx context.Context, client *api.Client) (err error) {
			r, err = client.Roll(ctx)
			return err
		})
		if r.State == apitypes.RollStopped && !pleases(r) {
			c.t.Fatalf("the roll has stopped: %s", r.Why)
		}
		return pleases(r)
	})
	return r
}

func rollIs(state apitypes.RollState) func(*apitypes.RollStatus) bool {
	return func(r *apitypes.RollStatus) bool { return r.State == state }
}

func (c *cluster) boots() map[string]uint64 {
	boots := map[string]uint64{}
	for _, m := range c.await("all are members", time.Minute, c.settled).Cluster.Members {
		boots[m.Name] = m.Boot
	}
	return boots
}

// upgradeBy rolls one of the commands of docs/upgrading.md.
func (c *cluster) upgradeBy(file, command string) {
	c.t.Helper()
	c.untouched("the upgrade", func() {
		ctx, cancel := context.WithTimeout(c.t.Context(), 6*time.Minute)
		defer cancel()
		out, err := c.lab.Exec(ctx, "n1", "crm", "-y", "roll", "--settle", "0", "--with", file, "--", command)
		c.t.Logf("%s", out)
		c.must(err)
	})
}

// keepsProgram fails the test if a host is without an executable crm during a change. Agents may call it at any moment.
func (c *cluster) keepsProgram(change func()) {
	var watchers sync.WaitGroup
	defer watchers.Wait()
	ctx, cancel := context.WithCancel(c.t.Context())
	defer cancel()
	for _, name := range c.lab.Hosts() {
		watchers.Go(func() {
			for tick := time.Tick(5 * time.Millisecond); ctx.Err() == nil; <-tick {
				if _, err := exec.LookPath(c.lab.Path(name, "/usr/local/bin/crm")); err != nil {
					c.t.Errorf("%s was without its program: %v", name, err)
					return
				}
			}
		})
	}
	change()
}

func TestRollInstallsThePackage(t *testing.T) {
	onlyInAFullRun(t)
	found, _ := filepath.Glob("../../dist/holdfast_*_" + runtime.GOARCH + ".deb")
	if len(found) != 1 {
		testenv.Missing(t, "needs 'make dist'")
	}
	began, c := time.Now(), newCluster(t, 3, hosts.File{Path: "/root/holdfast_1.deb", From: found[0]})
	c.configure("", group(), workers)
	c.awaitOn(began, time.Minute)
	for _, flags := range []string{"", "--reinstall "} { // over an installation without a package, and over one with it
		before := c.await("all vote", time.Minute, c.whole)
		c.upgradeBy("/root/holdfast_1.deb", "apt-get -y -o Dpkg::Options::=--force-confold install "+flags+"./holdfast_*.deb")
		for _, n := range c.await("all is quiet", time.Minute, c.settled).Nodes {
			runs := mustExec(t, c.lab, n.Name, "sh", "-c", "readlink /proc/$(systemctl show -p MainPID --value holdfast)/exe")
			if runs != "/usr/bin/crm" || n.Incarnation <= nodeOf(before, n.Name).Incarnation {
				t.Errorf("%s runs %s, as daemon %d", n.Name, runs, n.Incarnation)
			}
		}
	}
}

// A roll replaces the very program that drives it, and touches no service. Then it reboots the one node that needs it.
func TestRollUpgradesAndReboots(t *testing.T) {
	alongside(t)
	began, c := time.Now(), newCluster(t, 3)
	c.configure("", group(), workers)
	c.awaitOn(began, time.Minute)
	c.await("all vote", time.Minute, c.whole)
	mustExec(t, c.lab, "n1", "sh", "-c", "cp /usr/local/bin/crm /root/crm-new && echo new >>/root/crm-new")
	manual, err := os.ReadFile("../../docs/upgrading.md")
	c.must(err)
	command := regexp.MustCompile(`crm roll --with crm-new -- '([^']+)'`).FindSubmatch(manual)
	if command == nil {
		t.Fatal("the manual has no roll that upgrades without a package")
	}
	c.keepsProgram(func() { c.upgradeBy("/root/crm-new", string(command[1])) })
	for _, name := range c.lab.Hosts() {
		if got := mustExec(t, c.lab, name, "sh", "-c", "tail -c 4 /proc/$(systemctl show -p MainPID --value holdfast)/exe"); got != "new" {
			t.Errorf("the daemon of %s is the old one", name)
		}
		c.until("the file is gone from "+name, func() bool { return mustExec(t, c.lab, name, "find", "/var/tmp", "-name", "holdfast-roll-*") == "" })
	}

	holder, before := c.awaitOn(began, time.Minute), c.boots()
	mustExec(t, c.lab, holder, "touch", "/run/reboot-required")
	t.Log(mustExec(t, c.lab, "n1", "crm", "-y", "--no-wait", "roll", "reboot", "--if-needed", "--settle", "1s"))
	c.awaitRoll("the roll is done", rollIs(apitypes.RollDone))
	t.Log(mustExec(t, c.lab, "n1", "crm", "roll", "status"))
	for name, boot := range c.boots() {
		if rebooted := boot > before[name]; rebooted != (name == holder) {
			t.Errorf("%s has come from boot %d to %d, and only %s needed a reboot", name, before[name], boot, holder)
		}
	}
	if s := c.await("all is quiet", time.Minute, c.settled); len(s.FenceLog) > 0 {
		t.Errorf("a node was fenced: %+v", s.FenceLog)
	}
	c.awaitOn(began, time.Minute, holder)
	c.neverTwo()
}

// All nodes reboot under two clients. Between two of them the leader loses its power, and an operator lets the roll go on.
func TestRollRebootsUnderClients(t *testing.T) {
	onlyInAFullRun(t)
	c, db := postgresCluster(t, 3, "sync")
	c.seen.Stop() // both look for the web service at the database's address
	c.asked.Stop()
	mustExec(t, c.lab, "n1", "sh", "-c", `printf %s "$0" >/root/web.hcl && crm -y apply /root/web.hcl`, strings.Replace(group(), "10.77.0.100", "10.77.0.102", 1))
	c.await("the database is ready", 3*time.Minute, db.ready)
	c.asked = c.lab.ProbeHTTP(netip.MustParseAddrPort("10.77.0.102:80"))
	defer c.asked.Stop()
	w := writeRows(c.lab, db.connect)
	defer w.stop()
	c.until("rows are written", func() bool { return w.outage(time.Now().Add(-time.Second)) < 500*time.Millisecond })

	before, began := c.boots(), time.Now()
	t.Log(mustExec(t, c.lab, "n1", "crm", "-y", "--no-wait", "roll", "reboot", "--settle", "10s"))
	c.awaitRoll("the first node is back", func(r *apitypes.RollStatus) bool {
		return slices.ContainsFunc(r.Nodes, func(n apitypes.RollNode) bool { return n.Step == "checking" })
	})
	leader := c.await("a replica may take over", 3*time.Minute, db.ready).Cluster.Leader
	t.Logf("after %v the leader %s is killed; the primary is on %s", time.Since(began).Round(time.Second), leader, c.promoted(db.resource))
	c.kill(leader)
	t.Log(c.awaitRoll("the roll has stopped", rollIs(apitypes.RollStopped)).Why)
	c.await("the cluster has recovered", 3*time.Minute, func(s *api.Status) bool { return c.settled(s) && saying(s, "db-serves", "yes") == 3 })
	mustExec(t, c.lab, "n1", "crm", "--no-wait", "roll", "resume")
	c.awaitRoll("the roll is done", rollIs(apitypes.RollDone))
	t.Logf("after %v:\n%s", time.Since(began).Round(time.Second), mustExec(t, c.lab, "n1", "crm", "roll", "status"))

	for name, boot := range c.boots() {
		if boot <= before[name] || name == leader && boot < before[name]+2 {
			t.Errorf("%s has come from boot %d to %d", name, before[name], boot)
		}
	}
	if s := c.await("all is quiet", time.Minute, c.settled); len(s.FenceLog) != 1 {
		t.Errorf("only %s had to be fenced: %+v", leader, s.FenceLog)
	}
	var web []time.Duration
	for _, o := range c.asked.Outages(began, 100*time.Millisecond) {
		web = append(web, o.For())
	}
	c.plannedMovesAndOneFailover("the web service", web)
	c.plannedMovesAndOneFailover("the database", w.pauses(began, 200*time.Millisecond))
	if w.lost(t) > 0 {
		t.Error("confirmed rows are lost")
	}
}

// plannedMovesAndOneFailover holds the pauses of a service against one move for each node, and the loss of one.
func (c *cluster) plannedMovesAndOneFailover(service string, pauses []time.Duration) {
	const move, failover = 1500 * time.Millisecond, 6 * time.Second
	var sum time.Duration
	var each []string
	for _, p := range pauses {
		sum, each = sum+p, append(each, ms(p))
	}
	c.t.Logf("%s was out for %s in all: %s", service, ms(sum), strings.Join(each, ", "))
	if most := 3*move + failover; sum > most {
		c.t.Errorf("%s was out for more than %v", service, most)
	}
}

// pauses are the times without a confirmed row that are longer than least.
func (w *dbClient) pauses(since time.Time, least time.Duration) (out []time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := 1; i < len(w.at); i++ {
		if pause := w.at[i].Sub(w.at[i-1]); pause > least && w.at[i].After(since) {
			out = append(out, pause)
		}
	}
	return out
}

// TestCommandsThatRestartUnits has rolls and files restart, start and stop the unit of a resource.
func TestCommandsThatRestartUnits(t *testing.T) {
	alongside(t)
	c := newClusterOn(t, hosts.Config{Count: 3, Links: 1, Files: []hosts.File{
		{Path: "/etc/systemd/system/app.service", Data: []byte("[Service]\nExecStart=/bin/sleep 1d\n")},
		{Path: "/postinst", Data: []byte("systemctl stop app; crm status >/dev/null; systemctl start app\n")},
	}})
	c.configure("")
	c.await("all vote", time.Minute, c.whole)
	story, err := os.ReadFile("testdata/roll-commands.txt")
	c.must(err)
	c.play(readTranscript(string(story)))
}
