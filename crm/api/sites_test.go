package api

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/crm/state"
)

const siteBlock = `
site "b" {
  ticket      = "shared"
  nodes       = ["192.0.2.31"]
  certificate = secret("other-site")
}
`

// withSites adds a link with fixed answers to a backend.
type withSites struct{ answering }

func (w withSites) Services() backend.Services {
	s := backend.ServicesOf(w.answering)
	s.Sites = fixedSites{apitypes.SiteReport{Site: protocol.Site{Name: "b", Record: protocol.Record{Role: protocol.Standby}}}}
	return s
}

type fixedSites struct{ report apitypes.SiteReport }

func (f fixedSites) Last() *apitypes.Sites                                { return &apitypes.Sites{Local: f.report, Other: f.report} }
func (f fixedSites) Status(context.Context) (*apitypes.Sites, error)      { return f.Last(), nil }
func (f fixedSites) Report(context.Context) (*apitypes.SiteReport, error) { return &f.report, nil }
func (fixedSites) Servers() apitypes.SiteServers                          { return apitypes.SiteServers{"db": {Node: "n1"}} }

func (f fixedSites) Answer(context.Context, string, apitypes.SiteQuestion) (*apitypes.SiteReport, error) {
	return &f.report, nil
}

func (fixedSites) Switchover(context.Context, string, apitypes.SwitchoverRequest, bool, backend.StepJudge) (*apitypes.SiteChange, error) {
	return &apitypes.SiteChange{To: "b"}, nil
}

func (fixedSites) Takeover(context.Context, string, apitypes.TakeoverRequest, bool) (*apitypes.SiteChange, error) {
	return &apitypes.SiteChange{To: "a", Silent: "b"}, nil
}

func (fixedSites) Drill(context.Context, string, apitypes.DrillRequest, bool) (*apitypes.DrillChange, error) {
	return &apitypes.DrillChange{Site: "a"}, nil
}

func TestTheSiteTicketIsGrantedOnlyByACurrentStep(t *testing.T) {
	f := newRecording(t, "n1", "n2")
	o := newOracle(t, serve(t, f))
	o.try(200, "POST /v1/config?force=1", candidate(0, lab+siteBlock))
	o.try(412, "POST /v1/tickets/shared/grant", `{"force":true}`)

	step := &state.SetSite{Record: protocol.Record{Role: protocol.Primary, Epoch: 2}}
	f.must(t, state.Command{SetSite: &state.SetSite{Asked: true}})
	if out := must(f.Propose(t.Context(), state.Command{SetSite: step})); out.Refused == nil {
		t.Fatal("a step from before the other site's question was written")
	}
	_, step.Seen = f.State().SiteRecord()
	f.must(t, state.Command{SetSite: step})
	o.try(412, "POST /v1/tickets/shared/revoke", `{"force":true}`)
}

func TestStatusAndMetricsShowTheSites(t *testing.T) {
	f := newRecording(t, "n1", "n2")
	c := serve(t, withSites{answering{recording: f}})
	newOracle(t, c).try(200, "POST /v1/config?force=1", candidate(0, lab+siteBlock))
	for path, want := range map[string]string{"/v1/status": string(protocol.NoPrimary), "/v1/metrics": `holdfast_site_role{role=\"standby\"} 1`} {
		if text := must(io.ReadAll(fetch(t, c, "GET", path, "").Body)); !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %s:\n%s", path, want, text)
		}
	}
}

func TestASiteRejoinsOnlyWithoutAManualGrant(t *testing.T) {
	f := newRecording(t, "n1", "n2")
	o := newOracle(t, serve(t, f))
	o.try(200, "POST /v1/config", candidate(0, lab+siteBlock))
	f.must(t, state.Command{SetSite: &state.SetSite{Record: protocol.Record{Role: protocol.Standby, Epoch: 1}}})
	o.try(200, "POST /v1/config", candidate(f.State().Config.Version, lab))
	o.try(200, "POST /v1/tickets/shared/grant", `{}`)
	o.try(412, "POST /v1/config", candidate(f.State().Config.Version, lab+siteBlock))
	o.try(200, "POST /v1/tickets/shared/revoke", `{}`)
	o.try(200, "POST /v1/config", candidate(f.State().Config.Version, lab+siteBlock))
}

func TestTheSiteCertificateIsASecretInUse(t *testing.T) {
	o := newOracle(t, serve(t, newRecording(t, "n1", "n2")))
	o.try(200, "POST /v1/config?force=1", candidate(0, lab+siteBlock))
	o.try(412, "POST /v1/secrets/other-site", `{"delete":true}`)
}
