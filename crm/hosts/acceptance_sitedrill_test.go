package hosts_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
)

// TestSiteDrill: the standby site is promoted in isolation, as in the manual, and then discards its own writes.
func TestSiteDrill(t *testing.T) {
	alongside(t)
	p := newSitePair(t)
	a := p.primary
	p.drill(func() {})
	p.awaitWhole()

	t.Log("both sites begin a timeline with the same number")
	p.drill(func() { p.run(a, "resource move db-clone") })
	p.awaitWhole()

	t.Log("the primary site restarts during a drill")
	p.drill(func() {
		a.powerCut()
		a.powerOn()
		a.awaitUnconfirmed()
	})
	a.awaitSites("the end of the drill", func(s *apitypes.Sites) bool { return s.Error == "" && s.Other.Role == protocol.Standby })
	a.awaitUnconfirmed()
	p.run(a, "site takeover")
	p.awaitWhole()
}

func (p *sitePair) drill(meanwhile func()) {
	p.t.Helper()
	b := p.standby
	mustExec(p.t, b.lab, "b1", "sh", "-c", `cd /root; printf %s "$0" >test.hcl; crm -y -F apply test.hcl`, b.document("", p.database))
	p.run(b, "resource param db set first b1")
	p.run(b, "ticket grant main")
	p.writer.awaitRow("b")
	meanwhile()
	p.run(b, "ticket revoke main")
	b.configure("", p.database, p.site)

	p.writer.mu.Lock()
	defer p.writer.mu.Unlock()
	p.writer.written = slices.DeleteFunc(p.writer.written, func(r siteRow) bool { return strings.HasPrefix(r.node, "b") })
}
