package sitehealth

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestBothSitesReportNewerDataASecondPrimaryAndADrill(t *testing.T) {
	site := func(s protocol.Site, role protocol.Role, server apitypes.SiteServer, offset uint64) apitypes.SiteReport {
		s.Role, server.Replayed.Offset = role, offset
		return apitypes.SiteReport{Site: s, Databases: map[string]apitypes.SiteDatabase{"db": {Servers: []apitypes.SiteServer{server}}}}
	}
	a, b, replica := protocol.Site{Name: "a"}, protocol.Site{Name: "b"}, apitypes.SiteServer{}
	rivalled, ahead := site(a, protocol.Primary, apitypes.SiteServer{Primary: true, Rival: "b1"}, 1), site(b, protocol.Standby, replica, 2)
	vacant := site(a, protocol.Primary, replica, 1)
	vacant.Vacant = true
	for name, c := range map[string]struct {
		a, b  apitypes.SiteReport
		error string
		want  finding.Code
		level finding.Level
	}{
		"a restored site":      {site(a, protocol.Unconfirmed, replica, 1), ahead, "", protocol.NewerData, finding.Critical},
		"a lost primary":       {vacant, ahead, "", protocol.NewerData, finding.Critical},
		"a manual promotion":   {rivalled, ahead, "", protocol.TwoPrimaries, finding.Critical},
		"a removed site block": {rivalled, ahead, "no site block", protocol.TwoPrimaries, finding.Critical},
		"a drill":              {rivalled, site(protocol.Site{Name: "b", Promoted: true, Drill: protocol.DrillRunning}, protocol.Standby, replica, 2), "", protocol.InDrill, finding.Warn},
	} {
		views := []apitypes.Sites{{Local: c.a, Other: c.b, Error: c.error}}
		if c.error == "" {
			views = append(views, apitypes.Sites{Local: c.b, Other: c.a})
		}
		for _, view := range views {
			st := state.New()
			found := (&report.Builder{State: st, Config: st.Config.Policy, Out: &apitypes.Status{Sites: &view}}).Run(CheckSites)
			if !found.At(c.level).Has(c.want) || c.level == finding.Warn && len(found) > 1 {
				t.Errorf("%s: site %s reports %q", name, view.Local.Name, found.Texts())
			}
		}
	}
}
