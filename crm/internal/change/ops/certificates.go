package ops

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/access/grant"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// Lifetimes of client certificates.
const (
	DefaultCertificate = 90 * 24 * time.Hour
	maxCertificate     = 3650 * 24 * time.Hour
)

// KeyHash is what the state knows a certificate by, for its SubjectPublicKeyInfo.
func KeyHash(publicKeyInfo []byte) string {
	sum := sha256.Sum256(publicKeyInfo)
	return hex.EncodeToString(sum[:])
}

// Certificates lists the client certificates, with those just issued through another node.
func (r *Request) Certificates() ([]apitypes.CertificateInfo, error) {
	out := []apitypes.CertificateInfo{}
	st, _ := backend.Fresh(r.Ctx, r.Backend)
	for _, c := range st.Certificates {
		out = append(out, grant.CertificateInfo(c))
	}
	slices.SortFunc(out, func(a, b apitypes.CertificateInfo) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), a.Expires.Compare(b.Expires), cmp.Compare(a.ID, b.ID))
	})
	return out, nil
}

// IssueCertificate has a key signed and registered.
func (r *Request) IssueCertificate(req apitypes.CertificateRequest) (*apitypes.IssuedCertificate, error) {
	if r.Credential.Session != "" {
		return nil, errNoMinting
	}
	record, key, err := r.checkCertificateRequest(req)
	if err != nil {
		return nil, err
	}
	issuer, err := r.issuer()
	if err != nil {
		return nil, err
	}
	authority, err := issuer.Authority()
	if err != nil {
		return nil, err
	}
	signed, err := issuer.SignCertificate(record.Name, key, time.UnixMilli(record.Expires))
	if err != nil {
		return nil, err
	}
	record.Author = r.By
	if _, err := r.Record("", "issued a certificate to "+record.Name, state.Command{AddCertificate: &record}); err != nil {
		return nil, err
	}
	var others []apitypes.CertificateInfo
	all := r.Backend.State().Certificates
	for _, key := range mapkeys.Sorted(all) {
		if c := grant.CertificateInfo(all[key]); c.Name == record.Name && key != record.Key && c.State == "valid" {
			others = append(others, c)
		}
	}
	return &apitypes.IssuedCertificate{
		CertificateInfo: grant.CertificateInfo(record), Certificate: string(signed), Others: others,
		Authority: apitypes.Authority{Certificate: string(authority), Origins: issuer.Origins()},
	}, nil
}

func (s *Service) checkCertificateRequest(req apitypes.CertificateRequest) (record state.Certificate, key any, err error) {
	if err := identity.CheckName("name", req.Name); err != nil {
		return record, nil, apitypes.Errorf(apitypes.BadRequest, "%v", err)
	}
	if req.For < 0 || req.For > int64(maxCertificate/time.Second) {
		return record, nil, apitypes.Errorf(apitypes.BadRequest, "a certificate can be valid for at most ten years")
	}
	roles := slices.Compact(slices.Sorted(slices.Values(req.Roles)))
	if len(roles) == 0 && !s.Backend.State().Config.Cluster.Coordination.HasClient(req.Name) {
		return record, nil, apitypes.Errorf(apitypes.BadRequest, "the certificate would grant nothing: give a role (look, operate, configure, all, site, acl_role), add %q to a space's clients, or set ZooKeeper's tls-port", req.Name)
	}
	if len(roles) > 16 {
		return record, nil, apitypes.Errorf(apitypes.BadRequest, "a certificate can have at most 16 roles")
	}
	site := false
	for _, role := range roles {
		switch {
		case s.RightsOf(apitypes.Person{Roles: []string{role}}).Has(apitypes.RoleLook): // an acl_role may be named site
		case role != "site":
			return record, nil, apitypes.Errorf(apitypes.NoSuch, "role %.80q does not exist or grants no permissions: use look, operate, configure, all, site, or the name of an acl_role block", role)
		case len(roles) > 1:
			return record, nil, apitypes.Errorf(apitypes.BadRequest, "the role site cannot be combined with other roles")
		default:
			roles, site = nil, true
		}
	}
	if key, err = requestedKey(req.Request); err != nil {
		return record, nil, err
	}
	info, err := x509.MarshalPKIXPublicKey(key)
	expires := time.Now().Add(cmp.Or(time.Duration(req.For)*time.Second, DefaultCertificate)).Truncate(time.Second)
	return state.Certificate{Key: KeyHash(info), Name: req.Name, Roles: roles, Site: site, Expires: expires.UnixMilli()}, key, err
}

// requestedKey returns the key of a certificate request, if TLS 1.3 can use it safely.
func requestedKey(text string) (any, error) {
	block, _ := pem.Decode([]byte(text))
	if block == nil || !strings.HasSuffix(block.Type, "CERTIFICATE REQUEST") {
		return nil, apitypes.Errorf(apitypes.BadRequest, "expected a PEM block CERTIFICATE REQUEST, as 'openssl req -new' writes it")
	}
	request, err := x509.ParseCertificateRequest(block.Bytes)
	if err == nil {
		err = request.CheckSignature()
	}
	if err != nil {
		return nil, apitypes.Errorf(apitypes.BadRequest, "the certificate request is damaged: %v", err)
	}
	usable := false
	switch key := request.PublicKey.(type) {
	case *rsa.PublicKey:
		usable = key.N.BitLen() >= 2048 && key.N.BitLen() <= 8192
	case *ecdsa.PublicKey:
		usable = key.Curve != elliptic.P224()
	case ed25519.PublicKey:
		usable = true
	}
	if !usable {
		return nil, apitypes.Errorf(apitypes.BadRequest, "the request's key is not supported: use ECDSA P-256, P-384 or P-521, Ed25519, or RSA of 2048 to 8192 bits")
	}
	return request.PublicKey, nil
}

// Revoke revokes the certificate with an id, or all of a name.
func (r *Request) Revoke(req apitypes.RevokeRequest) (*apitypes.Change, error) {
	if err := r.CatchUp(r.Ctx); err != nil { // the name may have got another certificate
		return nil, err
	}
	all := r.Backend.State().Certificates
	var keys, named, already []string
	for _, key := range mapkeys.Sorted(all) {
		switch c := all[key]; {
		case c.Name != req.Certificate && c.ID() != req.Certificate:
		case c.Revoked != 0:
			already = append(already, c.ID()+" of "+c.Name)
		default:
			keys, named = append(keys, key), append(named, c.ID()+" of "+c.Name)
		}
	}
	if len(keys) == 0 && len(already) > 0 {
		st := r.Backend.State()
		return &apitypes.Change{Index: st.Index, Version: st.Config.Version, Text: "revoked already: " + strings.Join(already, ", ")}, nil
	}
	if len(keys) == 0 {
		return nil, apitypes.Errorf(apitypes.NoSuch, "no certificate has the name or id %.80q: see 'crm access certificates'", req.Certificate)
	}
	return r.Record("", "revoked "+strings.Join(named, ", "), state.Command{RevokeCertificates: &state.RevokeCertificates{Keys: keys}})
}
