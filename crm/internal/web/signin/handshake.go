package signin

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// A host's certificate is the same on every voter and after every restart, for one period. A
// browser's exception ends with its certificate, and an open page could not reconnect then.
const (
	serverPeriod   = 90 * 24 * time.Hour
	serverLifetime = 2 * serverPeriod
)

// serverCertificates are those that this node has made, by host.
type serverCertificates struct {
	mu     sync.Mutex
	byHost map[string]madeCertificate
}

type madeCertificate struct {
	tls.Certificate
	period time.Time
}

// TLS configures the handshake of a person's connection.
//
// A client certificate is requested, and judged with each request: a refusal in the handshake
// could not say why. Naming the authority keeps browsers from offering other certificates.
func (s *Server) TLS(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	if s.cfg.Cluster.State().Config.Cluster.NoRemoteAccess {
		return nil, errors.New("remote-access is off")
	}
	cert, err := s.ServerCertificate(hello)
	if err != nil {
		return nil, err
	}
	issuers := x509.NewCertPool()
	if issuer := s.issuer(); issuer != nil {
		issuers.AddCert(issuer)
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}, Certificates: []tls.Certificate{cert},
		ClientAuth: tls.RequestClientCert, ClientCAs: issuers, SessionTicketsDisabled: true,
		CipherSuites: []uint16{ // for TLS 1.2, see serveByVersion
			tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
			tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
		},
	}, nil
}

// ServerCertificate returns the node's certificate for a handshake.
// It prefers the site's certificate where that covers what was dialled.
// A name that is not the cluster's gets the certificate of the address.
func (s *Server) ServerCertificate(hello *tls.ClientHelloInfo) (tls.Certificate, error) {
	name, address := strings.ToLower(hello.ServerName), hostOf(hello.Conn.LocalAddr().String())
	if name == api.ServerName {
		return s.ownCertificate(name)
	}
	host := cmp.Or(name, address)
	if site := s.site.current(); site != nil && site.Leaf.VerifyHostname(host) == nil {
		return *site, nil
	}
	if !slices.Contains(s.hosts(), host) {
		host = address
	}
	return s.ownCertificate(host)
}

func (s *Server) ownCertificate(host string) (tls.Certificate, error) {
	if s.authority == nil {
		return s.obtained.certificate(host)
	}
	made, period := &s.made, time.Now().Truncate(serverPeriod)
	made.mu.Lock()
	defer made.mu.Unlock()
	if c, ok := made.byHost[host]; ok && c.period.Equal(period) {
		return c.Certificate, nil
	}
	key, err := deriveKey(s.cfg.Identity.DeriveSecret, "server")
	if err != nil {
		return tls.Certificate{}, err
	}
	der, err := s.authority.signServer(host, "", key.Public(), period)
	if err != nil {
		return tls.Certificate{}, err
	}
	made.byHost[host] = madeCertificate{tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, period}
	return made.byHost[host].Certificate, nil
}

// hosts are the names and addresses that the authority vouches for: the members' addresses
// and remote-names. A node's name is among them only if etcd clients need it, because a constraint
// covers all names below it, and "dev" or "app" may be a node.
func (s *Server) hosts() []string {
	hosts := lists.Map(s.Origins(), func(origin string) string { return hostOf(strings.TrimPrefix(origin, "https://")) })
	for _, m := range s.cfg.Cluster.Cluster().Members {
		if !m.Witness {
			hosts = append(hosts, s.etcdHosts(m.Name)...)
		}
	}
	return hosts
}

// Origins lists remote-names, then this node, then the others with those that are up first.
func (s *Server) Origins() []string {
	cluster := s.cfg.Cluster.Cluster()
	var own, up, down []string
	for _, m := range cluster.Members {
		switch {
		case m.Witness:
		case m.Name == cluster.Self:
			own = m.Addresses
		case m.State == "up":
			up = append(up, m.Addresses...)
		default:
			down = append(down, m.Addresses...)
		}
	}
	var named, out []string
	if len(own) > 0 {
		_, port, _ := net.SplitHostPort(own[0])
		for _, name := range s.cfg.Cluster.State().Config.Cluster.RemoteNames {
			named = append(named, net.JoinHostPort(name, port))
		}
	}
	for _, address := range slices.Concat(named, own, up, down) {
		if origin := "https://" + address; !strings.Contains(address, "%") && !slices.Contains(out, origin) { // browsers take no zones
			out = append(out, origin)
		}
	}
	return out
}

func hostOf(address string) string {
	if a, err := netip.ParseAddrPort(address); err == nil {
		return a.Addr().Unmap().WithZone("").String()
	}
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return strings.Trim(address, "[]")
}

// The files of a site's own certificate, in Config.SiteDir.
const (
	siteCertificateFile = "cert.pem"
	siteKeyFile         = "key.pem"
)

// site is the certificate that an operator has put on this node.
type site struct {
	dir  string
	log  hclog.Logger
	leaf atomic.Pointer[x509.Certificate] // of cert, for readers that must not wait for the disk

	mu   sync.Mutex
	seen string // sizes and times of the files that were read last
	cert *tls.Certificate
}

// current reads the files again when they have changed. A renewal replaces them one after
// the other, so a pair that does not fit leaves the previous one in use.
func (s *site) current() *tls.Certificate {
	s.mu.Lock()
	defer s.mu.Unlock()
	certFile, keyFile := filepath.Join(s.dir, siteCertificateFile), filepath.Join(s.dir, siteKeyFile)
	now := stamp(certFile) + stamp(keyFile)
	if now == s.seen {
		return s.cert
	}
	if s.seen = now; now == "" {
		s.cert = nil
		s.leaf.Store(nil)
	} else if cert, err := readPair(certFile, keyFile); err != nil {
		s.log.Error("cannot load the custom HTTPS certificate", "directory", s.dir, "error", err)
	} else {
		s.log.Info("using the custom HTTPS certificate", "names", cert.Leaf.DNSNames, "addresses", cert.Leaf.IPAddresses, "expires", cert.Leaf.NotAfter)
		s.cert = &cert
		s.leaf.Store(cert.Leaf)
	}
	return s.cert
}

func stamp(path string) string {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return ""
	case err != nil:
		return err.Error()
	}
	return fmt.Sprintln(path, info.Size(), info.ModTime())
}

func readPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, certErr := os.ReadFile(certFile)
	key, keyErr := os.ReadFile(keyFile)
	if err := errors.Join(certErr, keyErr); err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(api.CleanPEM(cert), api.CleanPEM(key))
}
