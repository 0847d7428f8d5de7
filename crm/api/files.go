package api

import (
	"context"
	"net/http"
	"net/url"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/fleetops"
)

// Files has the nodes compare the files of the configuration now.
func (c *Client) Files(ctx context.Context) ([]apitypes.File, error) {
	return list[apitypes.File](ctx, c, http.MethodGet, "files", nil)
}

// CompareFile shows how a node's file differs from the wanted one.
func (c *Client) CompareFile(ctx context.Context, path, node string) (*apitypes.FileDifference, error) {
	return call[apitypes.FileDifference](ctx, c, http.MethodGet, "files/difference?"+url.Values{"path": {path}, "node": {node}}.Encode(), nil)
}

// RepairFile has a node undo a change by hand, or run a failed "then" again.
func (c *Client) RepairFile(ctx context.Context, path, node string) (*apitypes.Copy, error) {
	return call[apitypes.Copy](ctx, c, http.MethodPost, "files/repair", apitypes.FileRequest{Path: path, Node: node})
}

// Secrets lists the secrets, without their values.
func (c *Client) Secrets(ctx context.Context) ([]apitypes.Secret, error) {
	return list[apitypes.Secret](ctx, c, http.MethodGet, "secrets", nil)
}

// SetSecret carries a secret to all nodes, or deletes it.
func (c *Client) SetSecret(ctx context.Context, name string, req apitypes.SecretRequest) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "secrets/"+url.PathEscape(name), req)
}

// Deliver asks the node behind the client about its files and secrets.
func (c *Client) Deliver(ctx context.Context, req apitypes.DeliveryRequest) (*apitypes.DeliveryAnswer, error) {
	return call[apitypes.DeliveryAnswer](ctx, c, http.MethodPost, "delivery", req)
}

func (s *Server) getFileDifference(r *http.Request) (any, error) {
	return fleetops.CompareFile(s.request(r), apitypes.FileRequest{Path: r.URL.Query().Get("path"), Node: r.URL.Query().Get("node")})
}

func (s *Server) postSecret(r *http.Request, body apitypes.SecretRequest) (any, error) {
	return s.request(r).SetSecret(r.PathValue("secret"), body)
}
