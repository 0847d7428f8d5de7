package api

import (
	"context"
	"net/http"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/siteops"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// Sites describes both sites. With cached, the node returns its latest observation instead of asking the other site.
func (c *Client) Sites(ctx context.Context, cached bool) (*apitypes.Sites, error) {
	path := "site"
	if cached {
		path += "/cached"
	}
	return call[apitypes.Sites](ctx, c, http.MethodGet, path, nil)
}

// SiteReport describes the node's site, without waiting for the other one.
func (c *Client) SiteReport(ctx context.Context) (*apitypes.SiteReport, error) {
	return call[apitypes.SiteReport](ctx, c, http.MethodGet, "site/report", nil)
}

// SiteServers returns the progress of the node's databases that are replicated between the sites.
func (c *Client) SiteServers(ctx context.Context) (*apitypes.SiteServers, error) {
	return call[apitypes.SiteServers](ctx, c, http.MethodGet, "site/servers", nil)
}

// AskSite requests a site's report on behalf of the other site.
func (c *Client) AskSite(ctx context.Context, q apitypes.SiteQuestion) (*apitypes.SiteReport, error) {
	return call[apitypes.SiteReport](ctx, c, http.MethodPost, "site/report", q)
}

// SiteSwitchover begins to exchange the roles of the sites.
func (c *Client) SiteSwitchover(ctx context.Context, req apitypes.SwitchoverRequest, dry bool) (*apitypes.SiteChange, error) {
	return call[apitypes.SiteChange](ctx, c, http.MethodPost, "site/switchover"+dryQuery(dry), req)
}

// SiteTakeover makes the node's site the primary site.
func (c *Client) SiteTakeover(ctx context.Context, req apitypes.TakeoverRequest, dry bool) (*apitypes.SiteChange, error) {
	return call[apitypes.SiteChange](ctx, c, http.MethodPost, "site/takeover"+dryQuery(dry), req)
}

// SiteDrill starts or ends a drill at the node's site.
func (c *Client) SiteDrill(ctx context.Context, req apitypes.DrillRequest, dry bool) (*apitypes.DrillChange, error) {
	return call[apitypes.DrillChange](ctx, c, http.MethodPost, "site/drill"+dryQuery(dry), req)
}

func (s *Server) sites() backend.Sites { return backend.ServicesOf(s.backend).Sites }

// withSite refuses a request unless there is a second site.
func (s *Server) withSite(next handler) handler {
	return func(r *http.Request) (any, error) {
		if s.sites() == nil || s.backend.State().SiteTicket() == "" {
			return nil, backend.NoSite()
		}
		return next(r)
	}
}

func (s *Server) getSites(r *http.Request) (any, error) { return s.sites().Status(r.Context()) }

func (s *Server) getSiteReport(r *http.Request) (any, error) { return s.sites().Report(r.Context()) }

func (s *Server) getCachedSites(*http.Request) (any, error) {
	if last := s.sites().Last(); last != nil {
		return last, nil
	}
	return nil, apitypes.Errorf(Unavailable, "this node has not asked the other site yet: try again in a moment")
}

func (s *Server) getSiteServers(*http.Request) (any, error) { return s.sites().Servers(), nil }

func (s *Server) postSiteReport(r *http.Request, q apitypes.SiteQuestion) (any, error) {
	req := s.request(r)
	report, err := s.sites().Answer(r.Context(), req.By, q)
	if store := backend.StoreOf(s.backend); err == nil && store != nil && store.Log.View().Format >= settings.AccessFormat {
		report.CallerRole = s.RightsOf(req.Person).Role
	}
	return report, err
}

func (s *Server) postSwitchover(r *http.Request, req apitypes.SwitchoverRequest) (any, error) {
	return siteops.Switchover(s.request(r), s.sites(), req)
}

func (s *Server) postTakeover(r *http.Request, req apitypes.TakeoverRequest) (any, error) {
	return s.sites().Takeover(r.Context(), s.request(r).By, req, dryRun(r))
}

func (s *Server) postDrill(r *http.Request, req apitypes.DrillRequest) (any, error) {
	return s.sites().Drill(r.Context(), s.request(r).By, req, dryRun(r))
}
