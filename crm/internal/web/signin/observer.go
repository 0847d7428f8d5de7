package signin

import (
	"crypto/ecdsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/internal/durable"
)

// An observer has no key of the authority. It has a server key of its own, and asks a node that
// has the authority's key to sign certificates for it. It keeps them in a file, so that it also
// answers after a start without its cluster.

// CertifyProtocol is the ALPN name under which one member asks another for such certificates.
const CertifyProtocol = "holdfast-https/1"

const (
	// renewBefore is below what a new certificate has left, even by a clock that is weeks ahead.
	renewBefore = serverPeriod * 2 / 3
	maxCertify  = 1 << 20 // bytes of a request or an answer
)

var errNotCertified = errors.New("this observer has no certificate for HTTPS yet")

type certifyRequest struct {
	Key []byte `json:"key"` // a SubjectPublicKeyInfo
}

// certified is the answer, and the observer's file. It has no secret.
type certified struct {
	Authority []byte            `json:"authority"`
	Hosts     map[string][]byte `json:"hosts"`
}

// hostsOf are the names and addresses at which one member answers.
func (s *Server) hostsOf(node string) []string {
	hosts := append(s.etcdHosts(node), api.ServerName)
	for _, name := range s.cfg.Cluster.State().Config.Cluster.RemoteNames {
		hosts = append(hosts, hostOf(net.JoinHostPort(name, "0")))
	}
	for _, m := range s.cfg.Cluster.Cluster().Members {
		for _, address := range m.Addresses {
			if m.Name == node {
				hosts = append(hosts, hostOf(address))
			}
		}
	}
	return hosts
}

// Certify answers [Server.Obtain] of the member with that name, which the caller has authenticated.
func (s *Server) Certify(conn io.ReadWriter, node string) error {
	if s.authority == nil {
		return ErrNoAuthority
	}
	var request certifyRequest
	if err := json.NewDecoder(io.LimitReader(conn, maxCertify)).Decode(&request); err != nil {
		return err
	}
	key, err := x509.ParsePKIXPublicKey(request.Key)
	if err != nil {
		return err
	}
	answer, period := certified{Authority: s.authority.cert.Raw, Hosts: map[string][]byte{}}, time.Now().Truncate(serverPeriod)
	for _, host := range s.hostsOf(node) {
		if answer.Hosts[host], err = s.authority.signServer(host, api.KeyHash(request.Key), key, period); err != nil {
			return err
		}
	}
	return json.NewEncoder(conn).Encode(answer)
}

// NeedsCertificates says whether this node should call [Server.Obtain].
func (s *Server) NeedsCertificates() bool {
	return s.authority == nil && slices.ContainsFunc(s.hostsOf(s.cfg.Identity.Node()), func(host string) bool {
		c, err := s.obtained.certificate(host)
		return err != nil || time.Until(c.Leaf.NotAfter) < renewBefore
	})
}

// Obtain asks another member for this node's certificates, and uses them from then on.
func (s *Server) Obtain(conn io.ReadWriter) error {
	key, err := x509.MarshalPKIXPublicKey(s.obtained.key.Public())
	if err != nil {
		return err
	}
	if err := json.NewEncoder(conn).Encode(certifyRequest{Key: key}); err != nil {
		return err
	}
	var answer json.RawMessage
	if err := json.NewDecoder(io.LimitReader(conn, maxCertify)).Decode(&answer); err != nil {
		return err
	}
	if err := s.obtained.use(answer); err != nil {
		return err
	}
	file := s.cfg.ObtainedFile
	if err := durable.WriteFile(file, answer, 0o600); err != nil {
		s.cfg.Log.Warn("after a restart, this observer will be unable to serve HTTPS until it connects to a voting node", "error", err)
	}
	return nil
}

// obtainedCertificates are those of an observer.
type obtainedCertificates struct {
	key *ecdsa.PrivateKey
	now atomic.Pointer[certificateSet] // nil until the first answer
}

type certificateSet struct {
	issuer *x509.Certificate
	byHost map[string]tls.Certificate
}

// open reads what an earlier daemon has obtained. A file of an earlier membership is for another key.
func (o *obtainedCertificates) open(cfg Config) (err error) {
	if o.key, err = deriveKey(cfg.Identity.DeriveOwnSecret, "server"); err != nil {
		return err
	}
	text, err := os.ReadFile(cfg.ObtainedFile)
	if err == nil {
		err = o.use(text)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		cfg.Log.Info("this observer is requesting new certificates", "file", cfg.ObtainedFile, "reason", err)
	}
	return nil
}

func (o *obtainedCertificates) use(text []byte) error {
	var answer certified
	if err := json.Unmarshal(text, &answer); err != nil {
		return err
	}
	issuer, err := x509.ParseCertificate(answer.Authority)
	if err != nil {
		return err
	}
	set := &certificateSet{issuer: issuer, byHost: map[string]tls.Certificate{}}
	for host, der := range answer.Hosts {
		leaf, err := x509.ParseCertificate(der)
		if err != nil {
			return err
		}
		if !o.key.PublicKey.Equal(leaf.PublicKey) {
			return fmt.Errorf("the certificate of %.80q was issued for a different key", host)
		}
		set.byHost[host] = tls.Certificate{Certificate: [][]byte{der}, PrivateKey: o.key, Leaf: leaf}
	}
	o.now.Store(set)
	return nil
}

func (o *obtainedCertificates) certificate(host string) (tls.Certificate, error) {
	if set := o.now.Load(); set != nil && set.byHost[host].Leaf != nil {
		return set.byHost[host], nil
	}
	return tls.Certificate{}, errNotCertified
}

// issuer is the certificate of the authority. It is nil on an observer that has obtained nothing yet.
func (s *Server) issuer() *x509.Certificate {
	if s.authority != nil {
		return s.authority.cert
	}
	if set := s.obtained.now.Load(); set != nil {
		return set.issuer
	}
	return nil
}
