package hosts_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// sitePair is a database at two sites, with a client that tries to write to every server.
type sitePair struct {
	t                *testing.T
	primary, standby *cluster
	writer           *siteWriter
	database, site   string // the configuration of site b, and its site block
}

const siteUnit = `
site %q {
  ticket      = "main"
  nodes       = ["%s", "%s"]
  certificate = secret("other-site")
}`

const siteConstraint = `
ticket "db_needs_main" {
  ticket   = "main"
  resource = db.Promoted
}`

func newSitePair(t *testing.T) *sitePair {
	t.Helper()
	version := postgresVersion(t)
	a, b := newSites(t)
	for _, name := range a.lab.Hosts() {
		mustExec(t, a.lab, name, "bash", "-c", strings.Replace(prepare, "= n1", "= a1", 1), version, createRole(t))
	}
	p := pairSites(t, version, a, b)
	p.writer = startSiteWriter(t, a.lab)
	p.awaitWhole()
	return p
}

// pairSites configures two sites, and makes the first one the primary site.
func pairSites(t *testing.T, version string, a, b *cluster) *sitePair {
	t.Helper()
	p := &sitePair{t: t, primary: a, standby: b}
	for i, c := range []*cluster{a, b} {
		other := []*cluster{b, a}[i]
		c.takeCertificateFrom(other, "site")
		p.database = strings.ReplaceAll(postgresUnit(t, version), "10.77.0.10", fmt.Sprint("10.77.0.1", i)) + siteConstraint
		p.site = fmt.Sprintf(siteUnit, other.name, c.lab.Address(other.nodes[0], 0), c.lab.Address(other.nodes[1], 0))
		c.configure("", p.database, p.site)
	}
	a.awaitSites("a server with data", func(s *apitypes.Sites) bool { return s.Error == "" && len(s.Local.Databases["db"].Servers) > 0 })
	p.run(a, "site takeover")
	return p
}

func (c *cluster) takeCertificateFrom(other *cluster, role string) {
	pem := mustExec(c.t, c.lab, other.nodes[0], "sh", "-c", `cd /root && crm access issue "as-$0" --role "$0" >/dev/null 2>&1 && cat "as-$0.pem"`, role)
	mustExec(c.t, c.lab, c.nodes[0], "sh", "-c", `printf %s "$0" | crm -y secret set other-site`, pem)
}

func (c *cluster) awaitSites(what string, ok func(*apitypes.Sites) bool) {
	c.t.Helper()
	c.await("site "+c.name+": "+what, 2*time.Minute, func(s *api.Status) bool { return !c.endQuarantine(s) && s.Sites != nil && ok(s.Sites) })
}

func (p *sitePair) run(c *cluster, command string) {
	p.t.Helper()
	p.t.Logf("%s# crm %s\n%s", c.name, command, mustExec(p.t, c.lab, c.nodes[0], "sh", "-c", "crm -y "+command+" 2>&1"))
}

func (p *sitePair) refused(c *cluster, command, code string) {
	p.t.Helper()
	if out, err := c.lab.Exec(p.t.Context(), c.nodes[0], "sh", "-c", "crm -y "+command+" 2>&1"); err == nil || !strings.Contains(out+err.Error(), code) {
		p.t.Fatalf("crm %s at site %s: want %s, got %v\n%s", command, c.name, code, err, out)
	}
}

func (p *sitePair) swap() { p.primary, p.standby = p.standby, p.primary }

// awaitWhole waits until a new row has reached all four servers, and checks that no acknowledged row is missing.
func (p *sitePair) awaitWhole() {
	p.t.Helper()
	since := time.Now()
	for _, c := range []*cluster{p.primary, p.standby} {
		c.awaitSites("three replicas stream", func(s *apitypes.Sites) bool {
			servers := slices.Concat(s.Local.Databases["db"].Servers, s.Other.Databases["db"].Servers)
			astray := func(x apitypes.SiteServer) bool {
				return !x.Primary && !x.Streaming || x.Replayed.Timeline != servers[0].Replayed.Timeline
			}
			return s.Heard.After(since) && s.Local.Serving == (c == p.primary) && s.Local.Epoch == s.Other.Epoch && s.Lag("db") != nil &&
				len(servers) == 4 && !slices.ContainsFunc(servers, astray)
		})
		c.await("both nodes vote", 2*time.Minute, c.whole)
	}
	p.primary.await("a synchronous replica", time.Minute, func(s *api.Status) bool { return saying(s, "master-db", "") == 2 })
	p.writer.verify(p.primary.name)
}

// TestSiteSwitchover: the sites exchange their roles quickly, at the request of either, and lose no row.
func TestSiteSwitchover(t *testing.T) {
	alongside(t)
	p := newSitePair(t)
	p.refused(p.standby, "site takeover --confirm-off a", string(protocol.OtherActive))
	p.refused(p.standby, "-F ticket grant main", "site-ticket")
	p.refused(p.standby, "site switchover c", "no site")
	p.standby.takeCertificateFrom(p.primary, "operate") // as in release 0.4
	p.standby.awaitReport(protocol.BroadCertificate)
	p.run(p.standby, "resource stop db_ip")
	p.refused(p.primary, "site switchover", "db_ip would stop")
	p.run(p.standby, "--no-wait resource start db_ip")
	for round := range min(rounds()+1, 10) {
		began := time.Now()
		p.run([]*cluster{p.primary, p.standby, p.standby}[round%3], "site switchover")
		testenv.Within(t, "a switchover", time.Since(began), 3*time.Second)
		p.swap()
		p.run(p.standby, "site switchover "+p.primary.name) // changes nothing
		p.awaitWhole()
	}
	p.checkNoFailures()
	p.standby.await("a healthy standby site", time.Minute, func(s *api.Status) bool {
		return !slices.ContainsFunc(s.Findings, func(f apitypes.Finding) bool { return f.Critical || f.Resource != "" })
	})
}

// TestSiteTakeover: after a power cut and a takeover, the old site never accepts a write, whether it boots with the
// link down or up. It has commits that the new primary lacks, and in the third round a timeline too.
func TestSiteTakeover(t *testing.T) {
	alongside(t)
	p := newSitePair(t)
	for round := range min(rounds(), 5) {
		old := p.primary
		old.cutFrom(p.standby)
		if round == 2 {
			p.run(old, "resource move db-clone")
		}
		p.writer.awaitRow(old.name)
		old.powerCut()
		p.swap()
		p.refused(p.primary, "site takeover", string(protocol.NotConfirmedOff))
		p.writer.acceptLoss()
		p.run(p.primary, "site takeover --confirm-off "+old.name)
		if round%2 == 1 {
			old.heal()
		}
		if round == 0 {
			p.bootOneByOne(old)
		} else {
			old.powerOn()
		}
		if round%2 == 0 {
			old.awaitUnconfirmed()
			old.heal()
		}
		p.awaitWhole()
		p.checkNoFailures()
	}
}

// TestSiteTakeoverIsReversed: a site takes over and is lost, and the old site resumes with its own data. The first is
// then rewound to an earlier timeline, and must still be able to take over.
func TestSiteTakeoverIsReversed(t *testing.T) {
	alongside(t)
	p := newSitePair(t)
	a, b := p.primary, p.standby
	a.powerCut()
	p.run(b, "site takeover --confirm-off a")
	p.writer.awaitRow("b")
	b.powerCut()
	a.powerOn()
	a.awaitUnconfirmed()
	p.writer.acceptLoss()
	p.run(a, "site takeover --confirm-off b")
	b.powerOn()
	p.awaitWhole()

	a.powerCut()
	p.run(b, "site takeover --confirm-off a")
	p.writer.acceptLoss()
	p.swap()
	a.powerOn()
	p.awaitWhole()
}

// bootOneByOne lets the first node of a site run alone, at first without quorum. The writer would notice a primary.
func (p *sitePair) bootOneByOne(c *cluster) {
	p.t.Helper()
	c.must(c.lab.Boot(p.t.Context(), c.nodes[0]))
	testenv.Await(p.t, "the node continues alone", func() bool {
		_, err := c.lab.Exec(p.t.Context(), c.nodes[0], "crm", "-y", "--no-wait", "node", "confirm-off", c.nodes[1], "--typed", c.nodes[1], "--accept-loss")
		return err == nil
	})
	c.awaitSites("one replica waits", func(s *apitypes.Sites) bool {
		return s.Local.Role == protocol.Unconfirmed && len(s.Local.Databases["db"].Servers) == 1
	})
	if s := c.await("nothing is planned", time.Minute, func(s *api.Status) bool { return len(s.Pending)+len(s.Next) == 0 }); holder(s, "db") != "" {
		p.t.Fatalf("%s has promoted alone", c.nodes[0])
	}
	c.must(c.lab.Boot(p.t.Context(), c.nodes[1]))
}

// checkNoFailures checks that nothing counts towards a ban, or needs a cleanup.
func (p *sitePair) checkNoFailures() {
	p.t.Helper()
	for _, c := range []*cluster{p.primary, p.standby} {
		c.await("site "+c.name+" has no failures", time.Minute, func(s *api.Status) bool { return len(s.Failures) == 0 })
	}
}

// awaitUnconfirmed waits until a site runs both servers, and plans no promotion.
func (c *cluster) awaitUnconfirmed() {
	c.t.Helper()
	c.awaitSites("two replicas wait", func(s *apitypes.Sites) bool {
		return s.Local.Role == protocol.Unconfirmed && len(s.Local.Databases["db"].Servers) == 2
	})
	if s := c.await("nothing is planned", time.Minute, c.settled); holder(s, "db") != "" {
		c.t.Fatalf("site %s has promoted without asking", c.name)
	}
}

// TestSiteOutages: replication survives the loss of a node or a site without any change of roles.
func TestSiteOutages(t *testing.T) {
	alongside(t)
	p := newSitePair(t)
	a, b := p.primary, p.standby
	t.Log("a node fails at each site")
	a.must(a.lab.Kill(a.promoted("db")))
	b.must(b.lab.Kill("b1"))
	p.awaitWhole()

	t.Log("a local failover does not need the link")
	a.cutFrom(b)
	p.refused(a, "site switchover", string(protocol.NotReady))
	a.must(a.lab.Kill(a.promoted("db")))
	p.writer.awaitRow("a")
	a.heal()
	p.awaitWhole()

	t.Log("the primary site boots while a takeover waits at its prompt")
	a.powerCut()
	client := b.client("b1")
	defer client.Close()
	plan, err := client.SiteTakeover(t.Context(), apitypes.TakeoverRequest{}, true)
	b.must(err)
	a.powerOn()
	p.awaitWhole()
	a.cutFrom(b)
	if _, err := client.SiteTakeover(t.Context(), apitypes.TakeoverRequest{Revision: plan.Revision, ConfirmOff: "a"}, false); err == nil || apitypes.AsError(err).Kind != api.Stale {
		t.Fatalf("the outdated takeover: %v", err)
	}

	t.Log("only the primary site returns from a power cut of both")
	a.powerCut()
	b.powerCut()
	a.powerOn()
	a.awaitUnconfirmed()
	p.run(a, "site takeover --confirm-off b")
	a.heal()
	b.powerOn()
	p.awaitWhole()
}

// TestSiteSwitchoverIsInterrupted: the link or either site fails after each durable step of a switchover.
func TestSiteSwitchoverIsInterrupted(t *testing.T) {
	alongside(t)
	p := newSitePair(t)
	for _, fault := range []string{"link", "old site", "new site"} {
		for _, step := range []protocol.Role{protocol.Releasing, protocol.Released, protocol.Primary} {
			from, to := p.primary, p.standby
			p.run(from, "--no-wait site switchover")
			if step == protocol.Primary {
				to.awaitRole(step)
			} else {
				from.awaitRole(step, protocol.Released, protocol.Standby)
			}
			t.Logf("the %s fails at the step %s", fault, step)
			if victim := map[string]*cluster{"old site": from, "new site": to}[fault]; victim != nil {
				victim.powerCut()
				victim.powerOn()
			} else {
				from.cutFrom(to)
				from.awaitSites("the link is down", func(s *apitypes.Sites) bool { return s.Error != "" })
				from.heal()
			}
			p.awaitEither()
			p.run(to, "site switchover "+to.name)
			p.primary, p.standby = to, from
			p.awaitWhole()
		}
	}
}

// awaitRole returns as soon as a site's log has one of the roles.
func (c *cluster) awaitRole(roles ...protocol.Role) {
	c.t.Helper()
	client := c.client(c.nodes[0])
	defer client.Close()
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
	defer cancel()
	for {
		s, err := client.Status(ctx)
		if c.must(err); s.Sites != nil && slices.Contains(roles, s.Sites.Local.Role) {
			return
		}
	}
}

// awaitEither waits until the daemons have finished or abandoned a switchover.
func (p *sitePair) awaitEither() {
	p.t.Helper()
	since, finished := time.Now(), false
	p.standby.awaitSites("one site serves", func(s *apitypes.Sites) bool {
		finished = s.Local.Serving
		return s.Heard.After(since) && (finished || s.Other.Serving)
	})
	if p.t.Log("finished without the operator:", finished); finished {
		p.swap()
	}
	p.awaitWhole()
}

// TestSiteSetbacks: a busy primary stays, a standby site that cannot catch up returns the ticket, a stopped cluster
// asks before it promotes, and a false confirmation is resolved when the link returns.
func TestSiteSetbacks(t *testing.T) {
	alongside(t)
	p := newSitePair(t)
	a, b := p.primary, p.standby
	onAll := func(c *cluster, script string) {
		c.must(c.concurrently(func(node string) error {
			_, err := c.lab.Exec(t.Context(), node, "sh", "-c", script)
			return err
		}))
	}
	backup := `systemd-run --unit slow-backup --uid postgres pg_basebackup -h /run/postgresql -D /tmp/backup -X none -c fast -r 32k
		until runuser -u postgres -- psql -h /run/postgresql -Atc 'SELECT pid FROM pg_stat_progress_basebackup' | grep -q .; do systemctl -q is-active slow-backup || exit; done`
	mustExec(t, a.lab, a.promoted("db"), "sh", "-c", backup)
	p.refused(b, "site switchover", "primary-busy")
	mustExec(t, a.lab, a.promoted("db"), "systemctl", "stop", "slow-backup")

	const receiver = ` $(cd /; runuser -u postgres -- psql -h /run/postgresql -Atc 'SELECT pid FROM pg_stat_wal_receiver')`
	onAll(b, "kill -STOP"+receiver)
	p.refused(a, "-F site switchover", "remains the primary site")
	onAll(b, "kill -CONT"+receiver)
	p.awaitWhole()

	if err := b.commit("b1", "", strings.ReplaceAll(postgresUnit(t, postgresVersion(t)), "10.77.0.10", "10.77.0.11")); err == nil || apitypes.AsError(err).Code != "site-detached" {
		t.Fatalf("removing the site block: %v", err)
	}
	p.run(a, "cluster stop --all")
	a.cutFrom(b)
	onAll(a, "systemctl restart holdfast")
	a.awaitUnconfirmed()
	a.heal()
	p.awaitWhole()

	a.cutFrom(b)
	for _, verb := range []string{"standby", "activate"} {
		p.run(b, "ticket "+verb+" main")
		if plan := mustExec(t, b.lab, "b1", "crm", "site", "takeover", "--dry-run"); strings.Contains(plan, "would not be promoted") != (verb == "standby") {
			t.Errorf("the plan after 'ticket %s':\n%s", verb, plan)
		}
	}
	p.run(a, "maintenance on")
	p.run(b, "site takeover --confirm-off a")
	a.heal()
	b.await("the second primary is reported", time.Minute, func(s *api.Status) bool {
		return slices.ContainsFunc(s.Findings, func(f apitypes.Finding) bool { return f.Critical && f.Code == protocol.TwoPrimaries })
	})
	p.run(a, "--no-wait maintenance off")
	a.awaitSites("the old primary has given up", func(s *apitypes.Sites) bool { return s.Local.Role == protocol.Standby && !s.Local.Promoted })
	p.writer.acceptLoss()
	p.swap()
	p.awaitWhole()
}
