package hosts_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
)

// TestSiteDrill: the standby site accepts writes without a service address, and then discards them.
func TestSiteDrill(t *testing.T) {
	alongside(t)
	p := newSitePair(t)
	a, b := p.primary, p.standby
	p.refused(a, "site drill start", string(protocol.NotReady))
	p.drill(func() {
		p.refused(a, "site switchover", string(protocol.InDrill))
		if err := b.commit("b1", "", p.database); err == nil || apitypes.AsError(err).Code != "site-drill-detached" {
			t.Fatalf("removing the site block: %v", err)
		}
		p.run(a, "resource move db-clone")
	})

	t.Log("the primary site restarts during a drill")
	p.drill(func() {
		a.powerCut()
		a.powerOn()
		p.writer.awaitRow("a")
	})
}

// TestSiteIsDetached: a database that has followed another site stays read-only without the site block and the
// constraint, also under another name. The primary site reports a server that is promoted manually.
func TestSiteIsDetached(t *testing.T) {
	alongside(t)
	p := newSitePair(t)
	a, b := p.primary, p.standby
	free := strings.Replace(strings.TrimSuffix(p.database, siteConstraint), "promotable {}", "first = \"b1\"\npromotable {}", 1)
	renamed := strings.NewReplacer(`"db"`, `"shop"`, "[db", "[shop", "= db\n", "= shop\n", "master-db", "master-shop", ".db-", ".shop-").Replace(free)
	for _, step := range [][2]string{{"db", free}, {"shop", renamed}} {
		mustExec(t, b.lab, "b1", "sh", "-c", `cd /root; printf %s "$0" >test.hcl; crm -y -F --no-wait apply test.hcl`, b.document("", step[1]))
		s := b.await("both replicas are without a primary", time.Minute, func(s *api.Status) bool {
			degraded := slices.DeleteFunc(slices.Clone(s.Findings), func(f apitypes.Finding) bool { return f.Resource != step[0] || f.Kind != apitypes.FindingDegraded })
			return len(degraded) == 2 || holder(s, step[0]) != ""
		})
		if node := holder(s, step[0]); node != "" {
			t.Fatalf("%s is promoted on %s", step[0], node)
		}
	}

	t.Log("a server is promoted manually")
	p.run(b, "--no-wait maintenance on")
	mustExec(t, b.lab, "b1", "sh", "-c", "cd /; runuser -u postgres -- psql -h /run/postgresql -c 'SELECT pg_promote()'")
	a.awaitReport(protocol.TwoPrimaries)
}

func (p *sitePair) drill(meanwhile func()) {
	p.t.Helper()
	b := p.standby
	p.run(b, "site drill start")
	p.writer.awaitRow("b")
	p.primary.awaitReport(protocol.InDrill)
	b.awaitReport(protocol.InDrill)
	meanwhile()
	if s := b.await("nothing is planned", time.Minute, func(s *api.Status) bool { return len(s.Pending)+len(s.Next) == 0 }); holder(s, "db_ip")+holder(s, "db_read_ip") != "" {
		p.t.Fatalf("a service address runs during the drill: %+v", s.Placement)
	}
	p.run(b, "site drill end")

	p.writer.mu.Lock()
	p.writer.written = slices.DeleteFunc(p.writer.written, func(r siteRow) bool { return strings.HasPrefix(r.node, "b") })
	p.writer.mu.Unlock()
	p.awaitWhole()
}

func (c *cluster) awaitReport(code finding.Code) {
	c.t.Helper()
	c.await("site "+c.name+" reports "+string(code), 2*time.Minute, func(s *api.Status) bool {
		return slices.ContainsFunc(s.Findings, func(f apitypes.Finding) bool { return f.Code == code })
	})
}
