package api

import (
	"context"
	"net/http"
)

// Whoami is who the daemon takes the caller for, and what they may do.
func (c *Client) Whoami(ctx context.Context) (*Rights, error) {
	return call[Rights](ctx, c, http.MethodGet, "whoami", nil)
}

// Access says who may do what by the acl blocks and by valid certificates.
func (c *Client) Access(ctx context.Context) (*AccessList, error) {
	return call[AccessList](ctx, c, http.MethodGet, "access", nil)
}

// Authority is the certificate that browsers and curl should trust.
func (c *Client) Authority(ctx context.Context) (*Authority, error) {
	return call[Authority](ctx, c, http.MethodGet, "access/authority", nil)
}

// SignIn begins a session. It needs no quorum.
func (c *Client) SignIn(ctx context.Context, req LinkRequest) (*SignIn, error) {
	return call[SignIn](ctx, c, http.MethodPost, "access/link", req)
}

// SignOut ends sessions, and the links that lead to them.
func (c *Client) SignOut(ctx context.Context, req SignOutRequest) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "access/sign-out", req)
}

// IssueCertificate has a key signed and registered.
func (c *Client) IssueCertificate(ctx context.Context, req CertificateRequest) (*IssuedCertificate, error) {
	return call[IssuedCertificate](ctx, c, http.MethodPost, "access/certificates", req)
}

// Certificates lists the client certificates, by name and expiry.
func (c *Client) Certificates(ctx context.Context) ([]CertificateInfo, error) {
	return list[CertificateInfo](ctx, c, http.MethodGet, "access/certificates", nil)
}

// Revoke revokes the certificate with an id, or all of a name.
func (c *Client) Revoke(ctx context.Context, which string) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, "access/revoke", RevokeRequest{Certificate: which})
}

// Refusals are those of the node behind the client.
func (c *Client) Refusals(ctx context.Context) ([]Refusal, error) {
	return list[Refusal](ctx, c, http.MethodGet, "refusals", nil)
}

// AllRefusals are those of all members.
func (c *Client) AllRefusals(ctx context.Context) (*Refusals, error) {
	return call[Refusals](ctx, c, http.MethodGet, "cluster/refusals", nil)
}
