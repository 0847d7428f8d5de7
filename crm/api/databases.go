package api

import (
	"context"
	"net/http"
	"net/url"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbops"
	"github.com/holdfast-ha/holdfast/internal/datagate"
)

// Databases describes the databases of the built-in agents, with positions that their servers report now.
func (c *Client) Databases(ctx context.Context) ([]apitypes.Database, error) {
	all, err := call[[]apitypes.Database](ctx, c, http.MethodGet, "databases", nil)
	if err != nil {
		return nil, err
	}
	return *all, nil
}

// ChangeDatabase carries out the verb rebuild, promote or restore.
func (c *Client) ChangeDatabase(ctx context.Context, name, verb string, req apitypes.DatabaseRequest, dry bool) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "databases/"+url.PathEscape(name)+"/"+verb+dryQuery(dry), req)
}

// ReadDatabase asks a node about its own data.
func (c *Client) ReadDatabase(ctx context.Context, name string, req apitypes.ReadingRequest) (*datagate.Reading, error) {
	return call[datagate.Reading](ctx, c, http.MethodPost, "database-readings/"+url.PathEscape(name), req)
}

func (s *Server) getDatabases(r *http.Request) (any, error) {
	return dbops.Databases(s.request(r), s.Feed().Status()), nil
}

func (s *Server) postDatabase(r *http.Request, req apitypes.DatabaseRequest) (any, error) {
	return dbops.ChangeDatabase(s.request(r), s.Feed().Status, r.PathValue("rsc"), r.PathValue("verb"), req)
}

func (s *Server) postReading(r *http.Request, req apitypes.ReadingRequest) (any, error) {
	return dbops.ReadDatabase(s.request(r), r.PathValue("rsc"), req)
}
